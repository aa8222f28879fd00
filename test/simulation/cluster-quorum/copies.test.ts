/* A slot moves key by key, both ends have some of its keys, and `fix` finishes the move. */
import { expect, test, vi } from 'vitest'
import { recover } from '../../../cli/jobs/cluster/recover.ts'
import { KIND_BYTES_MAX } from '../../../server/engine/metadata/metadata.ts'
import { RespClient } from '../../../shared/resp/client.ts'
import { PORT } from '../cluster/shards.ts'
import { useTool } from '../cluster/tool.ts'
import { VirtualClient } from '../world/client.ts'
import { isServing, KEY, Scene, SLOT } from './scene.ts'

const NAMES = ['rewritten', 'deleted', 'moved', 'failed', 'unmoved']
const keyOf = (name: string): string => `{${KEY}}${name}`

function start(shards = 2) {
  const it = new Scene(shards, ['quorum-writes receipt', 'cluster-require-full-coverage no'])
  for (const name of NAMES) it.demand(it.a[0], `SET ${keyOf(name)} old`)
  return {
    it,
    migrate: (options: string, ...names: string[]) =>
      it.demand(
        it.owner(KEY)!,
        `MIGRATE ${it.b[0].host} ${PORT}  0 5000 ${options} ${names.map(keyOf).join(' ')}`,
      ),
    atTarget(line: string): string | null {
      const client = new VirtualClient(it.world, it.b[0].host)
      client.ask('ASKING')
      return client.ask(line)
    },
    /** The third node of the source's shard gets no further write. */
    stopThird(): void {
      it.world.run(500)
      it.a[2].kill()
    },
    /** The other two go for good. */
    acceptLoss(): void {
      for (const server of it.a.slice(0, 2)) server.kill()
      it.a[2].boot()
      it.world.run(3000)
      it.demand(it.a[2], 'QUORUM ACCEPT-LOSS')
      it.until(() => isServing(it.a[2]))
    },
    async valuesAfterFix(): Promise<string[]> {
      await useTool(it, cluster => recover(cluster, []))
      it.world.run(500)
      expect(it.b.map(({ node }) => node.server.metadata.count('open-slot'))).toEqual([0, 0, 0])
      return NAMES.map(name => it.ask(it.b[0], `GET ${keyOf(name)}`)!.replace(/^\$\d+\r\n/, ''))
    },
  }
}

test.each([
  ['the moves', true],
  ['even the opening of the slot', false],
])('no newer copy is overwritten after an accepted loss has undone %s', async (_, staysOpen) => {
  const { acceptLoss, atTarget, it, migrate, stopThird, valuesAfterFix } = start()
  if (!staysOpen) stopThird()
  it.openSlot()
  // As after a MIGRATE whose reply was lost.
  migrate('COPY KEYS', 'failed')
  it.demand(it.a[0], `SET ${keyOf('failed')} new`)
  if (staysOpen) stopThird()
  it.demand(it.a[0], `SET ${keyOf('moved')} new`)
  migrate('KEYS', 'rewritten', 'deleted', 'moved')
  expect([atTarget(`SET ${keyOf('rewritten')} new`), atTarget(`DEL ${keyOf('deleted')}`)]).toEqual([
    '+OK',
    ':1',
  ])
  acceptLoss()
  const answers = [`GET ${keyOf('rewritten')}`, `APPEND ${keyOf('moved')} er`].map(line =>
    it.ask(it.a[2], line),
  )
  expect(await valuesAfterFix()).toEqual(['new', '$-1', 'new', staysOpen ? 'new' : 'old', 'old'])
  expect(answers).toEqual(answers.map(() => expect.stringMatching(/^-TRYAGAIN .*"holdfast cluster fix 10\./)))
})

test('a slot that is opened after an accepted loss is served, and its source has the copy that counts', async () => {
  const { acceptLoss, it, migrate, stopThird, valuesAfterFix } = start()
  stopThird()
  acceptLoss()
  it.world.run(3000)
  it.a[0] = it.a[2]
  it.openSlot()
  it.demand(it.a[0], `SET ${keyOf('moved')} new`)
  migrate('COPY KEYS', 'failed')
  it.world.run(1000)
  it.demand(it.a[0], `SET ${keyOf('failed')} new`)
  expect(await valuesAfterFix()).toEqual(['old', 'old', 'new', 'new', 'old'])
})

test('a key that is deleted after a failed MIGRATE stays deleted, also after a failover', async () => {
  const { it, migrate, valuesAfterFix } = start()
  it.openSlot()
  migrate('COPY KEYS', 'rewritten', 'deleted', 'failed')
  it.ask(it.a[0], `DEL ${keyOf('deleted')} ${keyOf('rewritten')}`)
  it.ask(it.a[0], `PEXPIRE ${keyOf('failed')} 1`)
  it.elect(it.a[1])
  expect(['deleted', 'failed'].map(name => it.ask(it.a[1], `GET ${keyOf(name)}`))).toEqual(['$-1', '$-1'])
  it.demand(it.a[1], `SET ${keyOf('rewritten')} new`)
  expect(it.ask(it.a[1], `CLUSTER COUNTKEYSINSLOT ${SLOT}`)).toBe(':5')
  expect(await valuesAfterFix()).toEqual(['new', '$-1', 'old', '$-1', 'old'])
})

test('a deletion before or after the move is called off outlasts that', async () => {
  const { it, migrate, valuesAfterFix } = start()
  it.openSlot()
  migrate('COPY KEYS', 'deleted', 'failed')
  it.ask(it.a[0], `DEL ${keyOf('deleted')}`)
  for (const end of [it.a[0], it.b[0]]) it.demand(end, `CLUSTER SETSLOT ${SLOT} STABLE`)
  it.ask(it.a[0], `DEL ${keyOf('failed')}`)
  it.world.run(500)
  it.openSlot()
  expect(await valuesAfterFix()).toEqual(['old', '$-1', 'old', '$-1', 'old'])
})

test('a search does not find the copy that a failed MIGRATE has left', () => {
  const { it, migrate } = start()
  it.demand(it.a[0], 'FT.CREATE colours SCHEMA colour TAG')
  const names = ['painted', 'gone', 'away']
  for (const name of names) it.ask(it.a[0], `HSET ${keyOf(name)} colour red`)
  it.openSlot()
  migrate('COPY KEYS', 'painted', 'gone')
  migrate('KEYS', 'away')
  it.ask(it.a[0], `HSET ${keyOf('painted')} colour blue`)
  it.ask(it.a[0], `DEL ${keyOf('gone')}`)
  for (const node of [it.a[0], it.b[0]])
    expect(it.ask(node, 'FT.SEARCH colours @colour:{red} NOCONTENT')).toBe(
      `*2\r\n:1\r\n$7\r\n${keyOf('away')}`,
    )
})

test('a late copy overwrites no write at the target, also after a failover there', async () => {
  const { atTarget, it, migrate, valuesAfterFix } = start()
  it.openSlot()
  const payload = it.ask(it.a[0], `DUMP ${keyOf('rewritten')}`)!.replace(/^\$\d+\r\n/, '')
  migrate('KEYS', 'rewritten', 'deleted')
  atTarget(`SET ${keyOf('rewritten')} new`)
  atTarget(`DEL ${keyOf('deleted')}`)
  it.elect(it.b[1])
  it.b.push(it.b.shift()!)
  for (const name of ['rewritten', 'deleted'])
    expect(atTarget(`RESTORE-ASKING ${keyOf(name)} 0 ${payload} REPLACE`)).toMatch(/^-CONFLICT/)
  expect(await valuesAfterFix()).toEqual(['new', '$-1', 'old', 'old', 'old'])
})

test.each([
  ['at both ends', true, false],
  ['at the source', false, false],
  ['before an accepted loss', false, true],
])('both copies of a key stay if its move was called off %s', async (_, isAtBoth, hasLoss) => {
  const { acceptLoss, atTarget, it, migrate, stopThird, valuesAfterFix } = start()
  const key = keyOf('rewritten')
  it.openSlot()
  migrate('KEYS', 'rewritten')
  atTarget(`SET ${key} early`)
  for (const end of isAtBoth ? [it.a[0], it.b[0]] : [it.a[0]])
    it.demand(end, `CLUSTER SETSLOT ${SLOT} STABLE`)
  it.demand(it.a[0], `SET ${key} new`)
  if (hasLoss) {
    stopThird()
    acceptLoss()
    it.a[0] = it.a[2]
  }
  it.openSlot()
  await expect(valuesAfterFix()).rejects.toThrow(/CONFLICT .*\{b\}rewritten.*delete it at the source/)
  expect([it.ask(it.a[0], `GET ${key}`), atTarget(`GET ${key}`)]).toEqual(['$3\r\nnew', '$5\r\nearly'])
  atTarget(`SET ${key} new`)
  it.ask(it.a[0], `DEL ${key}`)
  expect(await valuesAfterFix()).toEqual(['new', 'old', 'old', 'old', 'old'])
})

test('a slot that is opened in a pause, long after an accepted loss, is not in doubt', async () => {
  const { acceptLoss, it, migrate, stopThird, valuesAfterFix } = start()
  stopThird()
  acceptLoss()
  it.world.run(3000)
  it.a[0] = it.a[2]
  it.demand(it.a[0], 'CLIENT PAUSE 5000 WRITE')
  it.openSlot()
  it.demand(it.a[0], 'CLIENT UNPAUSE')
  migrate('COPY KEYS', 'failed')
  expect(it.ask(it.a[0], `SET ${keyOf('failed')} new`)).toBe('+OK')
  expect(await valuesAfterFix()).toEqual(['old', 'old', 'old', 'new', 'old'])
})

test('a write after an accepted loss counts although the source hears only later of the move', async () => {
  const { acceptLoss, it, migrate, stopThird, valuesAfterFix } = start(3)
  stopThird()
  it.openSlot()
  migrate('KEYS', 'moved')
  it.cut([it.a[2]], [it.b[0]])
  acceptLoss()
  it.until(() => it.ask(it.a[2], `SET ${keyOf('moved')} new`) === '+OK')
  it.world.network.heal()
  it.until(() => it.a[2].node.cluster!.topology.arrivingElsewhere.has(SLOT))
  expect(await valuesAfterFix()).toEqual(['old', 'old', 'new', 'old', 'old'])
})

test('a slot stays in doubt when its source restarts', async () => {
  const { acceptLoss, atTarget, it, migrate, stopThird, valuesAfterFix } = start()
  it.openSlot()
  stopThird()
  migrate('KEYS', 'rewritten')
  atTarget(`SET ${keyOf('rewritten')} new`)
  acceptLoss()
  it.world.run(2000)
  it.a[2].kill()
  it.a[2].boot()
  it.until(() => isServing(it.a[2]))
  expect(await valuesAfterFix()).toEqual(['new', 'old', 'old', 'old', 'old'])
})

test('a MIGRATE that has timed out overwrites nothing when it arrives after the slot is closed', async () => {
  const { it, migrate, valuesAfterFix } = start()
  it.openSlot()
  const asks = vi.spyOn(RespClient.prototype, 'ask')
  migrate('REPLACE KEYS', 'failed')
  const { calls, contexts } = asks.mock
  const client = contexts[calls.findIndex(([words]) => words[0] === 'RESTORE-ASKING')] as RespClient
  const sent = calls.filter((_, n) => contexts[n] === client)
  asks.mockRestore()
  await valuesAfterFix()
  it.demand(it.b[0], `SET ${keyOf('failed')} new`)
  // An earlier attempt would have sent the same.
  const replies: unknown[] = []
  for (const [words] of sent) client.ask(words, reply => replies.push(reply))
  it.world.run(200)
  expect(it.ask(it.b[0], `GET ${keyOf('failed')}`)).toBe('$3\r\nnew')
  expect(replies.at(-1)).toEqual({ error: expect.stringContaining('no longer imports') })
})

test('a write to a moving slot is refused if its note would find no room, and the move goes on', async () => {
  const { atTarget, it, migrate, valuesAfterFix } = start()
  it.openSlot()
  migrate('KEYS', 'moved')
  for (const { node } of [it.a[0], it.b[0]]) node.server.metadata.bytesWith = () => KIND_BYTES_MAX / 2
  const replies = [it.ask(it.a[0], `DEL ${keyOf('deleted')}`), atTarget(`SET ${keyOf('moved')} new`)]
  expect(replies).toEqual(replies.map(() => expect.stringMatching(/^-TRYAGAIN .*notes/)))
  expect(it.ask(it.a[0], `GET ${keyOf('deleted')}`)).toBe('$3\r\nold')
  expect(await valuesAfterFix()).toEqual(NAMES.map(() => 'old'))
})
