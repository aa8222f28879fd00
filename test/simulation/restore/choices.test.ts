/* What a restore takes from a simulated store: which flush, which keys of it, which history. */
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { LATEST } from '../../../cli/core/flags/times.ts'
import { choices } from '../../../cli/jobs/backups/choice.ts'
import { Owners } from '../../../cli/jobs/backups/owners.ts'
import { rebuild, rebuildFlushed } from '../../../cli/jobs/backups/rebuild.ts'
import { scratchEngine } from '../../../cli/jobs/backups/scratch-server.ts'
import { ShardHistory } from '../../../cli/jobs/backups/shard-history.ts'
import { AofLoader } from '../../../server/persistence/aof/aof-loader.ts'
import { latin1 } from '../../../shared/bytes/text.ts'
import { deployment } from '../backup/deployment.ts'
import { KEY, Scene } from '../cluster-quorum/scene.ts'
import { request, VirtualClient } from '../world/client.ts'

let said = ''
beforeEach(() => {
  said = ''
  vi.spyOn(process.stderr, 'write').mockImplementation(text => Boolean((said += text)))
})
afterEach(() => vi.restoreAllMocks())

/** On one connection; then the store has it. */
function send(world, { host }, ...lines) {
  const client = new VirtualClient(world, host)
  for (const line of lines) client.write(request(typeof line === 'string' ? line.split(' ') : line))
  world.run(1500)
  expect(client.replies.filter(reply => reply.startsWith('-'))).toEqual([])
  client.close()
}

/** The first choice with keys. `names` are like `0 key`, with the database. */
async function chosen(world, flags, { term = undefined, ...more } = {}) {
  const histories = await ShardHistory.allIn(world.store.forTools)
  const recipient = { timelines: [], isEmpty: false, lag: null, ...more }
  for await (const choice of choices({ histories, lag: null, term }, flags, recipient)) {
    const engine = scratchEngine({})
    const loader = new AofLoader(engine)
    const sink = (chunk, length) => loader.push(chunk, 0, length)
    const options = { sink, filter: null, mayBypass: true, merges: flags.merge, quiet: true }
    const built = await (choice.moment
      ? rebuild(choice.moment, options)
      : rebuildFlushed(choice.flushes, options))
    const names = []
    for (const { index, records, table } of engine.server.keyspace.databases)
      table.each(ref => {
        records.load(ref)
        names.push(`${index} ${latin1(records.bytes, records.keyAt, records.keyLength)}`)
      })
    if (!built.isEmpty) return { ...built, pin: choice.pin, names: names.sort() }
  }
}

const UNDO = { beforeFlush: true }
const MERGE = { beforeFlush: true, merge: true }
const announce = verb => ['REPLCONF', `RESTORE-${verb}`, '0123abcd 1']

test('a merge leaves out what has been written and deleted since the flush, in that database', async () => {
  const { world, primary } = deployment('')
  const gone = ['deleted', 'expired', 'popped', 'renamed', 'moved', 'stored']
  const old = `MSET ${[...gone, 'again', 'untouched'].map(key => `${key} old`).join(' ')}`
  send(world, primary, old, 'SELECT 1', 'SET deleted old', 'DEL deleted', 'SET deleted old', 'FLUSHALL')
  send(
    world,
    primary,
    ...['SET deleted 1', 'DEL deleted', 'SET expired 1 PX 10', 'RPUSH popped 1', 'LPOP popped'],
    ...['SET renamed 1', 'RENAME renamed again', 'SET moved 1', 'MOVE moved 2'],
    ...['SADD stored 1', 'SINTERSTORE stored untouched'],
  )
  const { names, warnings } = await chosen(world, MERGE)
  expect(names).toEqual(['0 a', '0 again', '0 b', '0 precious', '0 untouched', '1 deleted'])
  expect(warnings).toEqual([expect.stringContaining('Leaving out 6 keys')])
  expect((await chosen(world, UNDO)).keys).toBe(12)
})

test('a merge brings back what has gone during a restore, but not what clients have deleted after it', async () => {
  const { world, primary } = deployment('')
  send(world, primary, 'FLUSHALL', announce('BEGIN'), 'MSET a 1 b 2', 'DEL a', announce('END'), 'DEL b')
  expect((await chosen(world, MERGE)).names).toEqual(['0 a', '0 precious'])
})

test('a merge knows that a damaged log after the flush may hide deletions', async () => {
  const { world, primary, store } = deployment('')
  send(world, primary, 'FLUSHALL')
  for (const key of 'ab') send(world, primary, `SET ${key} 1`, `DEL ${key}`)
  store.objects.delete(store.names('/log/').sort().at(-2))
  // Outside a cluster the primary tells the time of its last flush.
  const [{ timeMs }] = await (await ShardHistory.allIn(store.forTools))[0].flushes()
  expect(await chosen(world, MERGE, { term: { flushMs: timeMs, isCertain: true } })).toMatchObject({
    keys: 3,
    lacks: [expect.stringContaining('may come back')],
  })
})

test('an interrupted undo is not taken for that of a later and larger flush', async () => {
  const { world, primary } = deployment('')
  send(world, primary, 'FLUSHALL')
  const { pin } = await chosen(world, UNDO)
  send(world, primary, 'SET a 1', 'FLUSHALL')
  expect((await chosen(world, UNDO, { pin })).keys).toBe(3)
  expect(said).toContain('A later FLUSHALL deleted 1 key')
  send(world, primary, 'MSET a 1 b 2 c 3 d 4', 'FLUSHALL')
  await expect(chosen(world, UNDO, { pin })).rejects.toThrow(/deleted 4 keys.*for the interrupted undo/)
})

test('an earlier flush is not undone in place of one that the backups have missed', async () => {
  const { world, a } = new Scene(2, ['backup-to s3://bucket'], 2)
  world.run(3000)
  send(world, a[0], `SET ${KEY} 1`, 'FLUSHALL', `SET ${KEY} 2`)
  const archived = world.store.names('')
  send(world, a[0], 'FLUSHALL')
  for (const name of world.store.names('')) if (!archived.includes(name)) world.store.objects.delete(name)
  send(world, a[0], `SET ${KEY} 3`)
  const refusal = await chosen(world, UNDO).catch(String)
  expect(refusal).toEqual(expect.stringContaining('may hide a later flush'))
  const [, at] = /--at (\S+)/.exec(refusal)
  expect((await chosen(world, { ...UNDO, at })).keys).toBe(1)
})

test('a shard that was empty belongs to the flush that is nearest, and alone is no flush', async () => {
  const { world, a, b } = new Scene(2, ['backup-to s3://bucket'], 2)
  const emptied = async () => (await chosen(world, UNDO)).scope.slots.size
  world.run(1000)
  send(world, a[0], `SET ${KEY} 1`, 'FLUSHALL')
  send(world, b[0], 'FLUSHALL', 'SET a new')
  expect(await emptied()).toBe(16_384)
  world.run(3000)
  send(world, a[0], `SET ${KEY} 2`, 'FLUSHALL')
  expect(await emptied()).toBe(8192)
  send(world, a[0], 'FLUSHALL')
  expect((await chosen(world, UNDO)).names).toEqual([`0 ${KEY}`])
})

test("an undo does not take a rival's flush from before the last failover", async () => {
  const { trio, world, servers, ask, churn, info, history } = deployment('', 3)
  trio.failOverTo(servers[1])
  churn(4)
  ask('FLUSHDB')
  churn(2)
  send(world, servers[1], 'FLUSHALL')
  for (const server of servers.slice(0, 2)) server.kill()
  trio.failOverTo(servers[2])
  churn(4, servers[2])
  const shard = await history()
  expect(await shard.flushes()).toHaveLength(2)
  await shard.prefer(info(servers[2]).backup_timeline, LATEST)
  expect(await shard.flushes()).toMatchObject([{ db: 0 }])
})

test.each([
  ['has only what its clients wrote', true, []],
  ['has flushed keys', false, ['FLUSHALL']],
  ['has been restored before', false, [announce('BEGIN'), announce('END')]],
  ['ran beside the other', false, []],
])("a target in another place that %s gets the other's history unasked: %s", async (how, isTaken, lines) => {
  const { world, primary, store, other, folder, churn } = deployment('')
  const lost = folder()
  if (!how.includes('beside')) primary.kill()
  const server = other('')
  send(world, server, 'SET early 1', ...lines)
  churn(2, how.includes('beside') ? primary : server)
  const owners = await Owners.of(store.forTools)
  const choice = owners.only(LATEST, folder(server))
  if (isTaken) expect((await choice).id).toBe(lost)
  else await expect(choice).rejects.toThrow(`or the target's own ${folder(server)}`)
  await expect(owners.only(LATEST)).rejects.toThrow('choose one with --history')
})

test.each([
  ['at once', 0, ['0 a', '0 b', '0 precious']],
  ['a day later', 86_400_000, ['0 second']],
])('servers that were wiped, and flushed %s, get their last data', async (_, laterMs, names) => {
  const { world, primary, info } = deployment('')
  primary.kill()
  primary.replaceDisk('backup-to s3://bucket\nbackup-snapshot-interval 7d\n')
  primary.boot()
  world.run(2000)
  send(world, primary, 'SET second 1')
  primary.skewMs = laterMs
  send(world, primary, 'SET second 2', 'FLUSHALL')
  expect((await chosen(world, {}, { timelines: [info().backup_timeline] })).names).toEqual(names)
})
