/* Quorum writes without a member record: new servers wait for one, and a sync set from 0.7.0 goes on. */
import { describe, expect, test } from 'vitest'
import { found } from '../../../cli/jobs/members/found.ts'
import { PROCESS } from '../world/host.ts'
import { Estate, hosts, server } from './estate.ts'

const COMMAND = '"holdfast members found'
const V = '$1\r\nv'

const field = (it: Estate, n: number, name: string) =>
  it.ask(n, 'INFO quorum')?.split(`\nquorum_${name}:`)[1]?.split('\r')[0]
const leaders = (it: Estate) =>
  [...it.servers].flatMap(([n, { isReady, node }]) => (isReady && node.quorum.state === 'leader' ? n : []))

async function expectFounded(it: Estate): Promise<void> {
  const { code, stderr } = await it.holdfast('members found')
  expect(code, stderr).toBe(0)
  it.world.run(3000)
  const n = it.primary()
  expect([field(it, n, 'members_online'), field(it, n, 'trouble')]).toEqual(['3', undefined])
}

test('servers with files of their own wait for "holdfast members found", and say so', async () => {
  const it = new Estate('receipt', '')
  it.world.run(15_000)
  expect(it.servers.get(1).log.join('\n')).toContain(COMMAND)
  expect(it.ask(1, 'SET k v')).toMatch(new RegExp(`^-NOREPLICAS .*${COMMAND}`))
  expect(it.ask(1, 'INFO health')).toContain('code=not-founded')
  expect(it.ask(1, 'QUORUM ACCEPT-LOSS')).toMatch(/^-ERR .*holdfast members/)
  expect((await it.holdfast('status')).stdout).toMatch(/members\s+found/)
  await expectFounded(it)
  expect(it.ask(1, 'SET k v')).toBe('+OK')
})

test('the mode is refused without a record', () => {
  const it = new Estate('no', '')
  it.world.run(1000)
  expect(it.ask(1, 'CONFIG SET quorum-writes receipt')).toContain(COMMAND)
  expect(it.ask(1, 'SET k v')).toBe('+OK')
})

/** Three servers start on the files of a set that was founded without a record, and has the key `k`. */
async function upgraded(ofSet: object = {}, ofState: (set: object) => object = () => ({})): Promise<Estate> {
  const it = await Estate.founded()
  const old = new Estate('receipt', '')
  old.kill(1, 2, 3)
  for (const [n, machine] of it.servers) {
    machine.signal('SIGTERM')
    it.world.runUntil(() => !machine.isRunning)
    const { deployment, set, ...rest } = JSON.parse(machine.disk.text('quorum.state'))
    const founders = set.members.map(({ host, port }) => `${host}:${port}`)
    const { disk, configText } = old.servers.get(n)
    for (const name of machine.disk.root.names.keys().filter(name => name.startsWith('appendonly')))
      disk.root.names.set(name, machine.disk.root.names.get(name))
    disk.install(PROCESS.configFile, `${configText}\nquorum-min-servers 3\n`)
    disk.install(
      '/quorum.state',
      JSON.stringify({ ...rest, ...ofState(set), set: { ...set, founders, ...ofSet } }),
    )
  }
  for (const machine of [...old.servers.values(), ...old.sentinels.values()]) machine.boot()
  old.world.run(15_000)
  return old
}

describe('a sync set that was founded without a record', () => {
  test('serves, fails over, names the command, and is recorded while it serves', async () => {
    const it = await upgraded()
    expect([it.ask(1, 'GET k'), it.ask(1, 'SET later v')]).toEqual([V, '+OK'])
    expect(it.servers.get(2).log.join('\n')).toContain(COMMAND)
    expect((await it.holdfast('status')).stdout).toMatch(/members\s+found/)
    it.servers.get(1).kill()
    it.world.runUntil(() => leaders(it).length > 0)
    it.servers.get(1).boot()
    it.world.run(15_000)
    await expectFounded(it)
    const n = it.primary()
    expect([it.ask(n, 'GET later'), field(it, n, 'generation')]).toEqual([V, '1'])
  })

  test('takes a server that has lost its disk only when it is recorded', async () => {
    const it = await upgraded()
    it.startServer(3, 1, '')
    it.world.run(15_000)
    expect([field(it, 1, 'members_online'), it.ask(1, 'SET later v')]).toEqual(['2', '+OK'])
    const { code, stderr } = await it.holdfast(
      `members found ${[1, 2, 3].map(n => `server=${server(n).host}:6379 sentinel=10.0.2.${n}:26379`).join(' ')}`,
    )
    expect(code, stderr).toBe(0)
    await expectFounded(it)
  })

  test('keeps its data if its founding had only begun, and waits for the record', async () => {
    const it = await upgraded({ founding: true })
    expect(it.ask(1, 'GET k')).toContain(COMMAND)
    await expectFounded(it)
    expect(it.ask(1, 'GET k')).toBe(V)
  })

  test.each([
    ['its founders were not known to agree', { provisionalIn: 1 }, undefined],
    ['it was stopped by another set', {}, set => ({ rival: { ...set, id: 'a'.repeat(40) } })],
  ])('keeps its data, and waits for an operator, if %s', async (_, ofSet, ofState) => {
    const it = await upgraded(ofSet, ofState)
    expect(leaders(it)).toEqual([])
    const { code, stderr } = await it.holdfast('failover --accept-loss')
    expect(code, stderr).toBe(0)
    expect(it.ask(leaders(it)[0], 'GET k')).toBe(V)
  })
})

test('servers whose files disagree on quorum-writes are not founded', async () => {
  const it = new Estate('durable')
  it.startServer(1, 1, 'one', 'no')
  it.world.run(2000)
  await expect(it.found()).rejects.toThrow(
    /has quorum-writes durable, and .* has no; give all servers the same/,
  )
  expect(it.ask(1, 'SET k v')).toMatch(/^-MASTERDOWN/)
})

test('a setting that a founder cannot save is reported', async () => {
  const it = new Estate('no', '')
  it.world.run(2000)
  const warnings: string[] = []
  it.servers.get(2).disk.refusesNames = 'EROFS'
  await it.operate(op => found(op, { id: 'one', members: hosts(1, 2, 3) }), {
    warn: line => warnings.push(line),
  })
  expect(warnings).toEqual([expect.stringContaining('"CONFIG SET deployment-id one", and may forget')])
})
