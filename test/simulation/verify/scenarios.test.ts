/* Comparisons and repairs of the members' data, and what may happen during one. */
import { expect, test } from 'vitest'
import { dataDigest } from '../../../server/keyspace/digest.ts'
import { Args } from '../../../shared/resp/args.ts'
import { resync } from '../full-sync/helpers.ts'
import { Trio } from '../quorum/trio.ts'
import { verify } from './tool.ts'

class Scene extends Trio {
  constructor(config = 'quorum-writes receipt', count = 3, keys = 10) {
    super(`enable-debug-command yes\n${config}`, count)
    const pairs = Array.from({ length: keys }, (_, n) => `key:${n} ${n}`)
    this.ask(this.servers[0], `MSET ${pairs.join(' ')}`)
    this.world.run(100)
  }

  /** Changes the data of one server only. */
  spoil(server, ...lines: string[]): void {
    const { engine, replication } = server.node
    for (const line of lines) {
      if (replication.isReplica()) engine.execute(replication.link.client, Args.ofList(line.split(' ')))
      else this.ask(server, `EVAL redis.set_repl(0);redis.call(unpack(ARGV)) 0 ${line}`)
    }
  }

  verify = (options = {}) => verify(this.world, this.servers, options)
  alarms = () => this.servers.map(server => this.ask(server, 'INFO health').includes('data-differs'))
  field = (server, name) => this.ask(server, 'INFO').split(`\n${name}:`)[1].split('\r')[0]
}

const states = ({ members }) => members.map(({ state }) => state).join(' ')
const MODES = ['quorum-writes receipt', 'quorum-writes no']

test.each(MODES)('names the keys of a replica that differs, and repairs it: %s', async mode => {
  const scene = new Scene(`${mode}\npropagation-error-behavior panic`, 3, 3000)
  const [a, b] = scene.servers
  expect(await scene.verify()).toMatchObject({ result: 'equal', error: null })
  scene.spoil(b, 'SET key:1 x', 'DEL key:2', 'EXPIRE key:3 1000', 'MSET more 1 most 2')
  const found = await scene.verify()
  expect([states(found), found.hasMoreKeys]).toEqual(['equal differs equal', false])
  expect(found.members[1].differences.map(({ name, how }) => `${name} ${how}`).join()).toBe(
    'key:1 differs,key:2 missing,key:3 differs,more extra,most extra',
  )
  expect(scene.alarms()).toEqual([false, true, false])
  expect(scene.ask(b, 'GET key:1')).toMatch(/^-MASTERDOWN The data of this replica differs/)
  expect(scene.world.trace.filter(line => line.includes('key:1') && !line.includes('operator'))).toEqual([])
  expect(await scene.verify({ repair: true })).toMatchObject({
    result: 'equal',
    repaired: [{ address: '10.0.1.2:6379' }],
  })
  expect(scene.alarms()).toEqual([false, false, false])
  expect(dataDigest(b.node.server.keyspace)).toBe(dataDigest(a.node.server.keyspace))
})

test('says so if more keys differ than it names', async () => {
  const scene = new Scene(undefined, 3, 3000)
  scene.spoil(scene.servers[2], 'FLUSHALL')
  const { members, hasMoreKeys } = await scene.verify()
  expect([members[2].differences.length, hasMoreKeys]).toEqual([20, true])
})

test('a primary that differs is no source of a repair: it hands over first', async () => {
  const scene = new Scene()
  const [a] = scene.servers
  scene.spoil(a, 'SET key:1 x')
  const found = await scene.verify()
  expect(states(found)).toBe('differs equal equal')
  expect(a.node.verifier.checks.repair(found.check, found.members[1].runId)).toContain('No majority agrees')
  scene.watch()
  expect(scene.ask(a, 'GET key:1')).toMatch(/^-MASTERDOWN The data of this replica differs/)
  expect(await scene.verify({ repair: true })).toMatchObject({
    result: 'equal',
    repaired: [{ address: '10.0.1.1:6379', role: 'replica' }],
  })
  expect(scene.servers.map(server => scene.ask(server, 'GET key:1'))).toEqual(Array(3).fill('$1\r\n1'))
})

test('a primary that differs gains no majority by a full sync', async () => {
  const scene = new Scene()
  const [a, b, c] = scene.servers
  scene.spoil(a, 'SET key:1 x')
  await scene.verify()
  resync(b)
  scene.world.runUntil(() => scene.ask(b, 'GET key:1') === '$1\r\nx')
  await scene.verify()
  const found = await scene.verify({ repair: true })
  expect([states(found), scene.ask(c, 'GET key:1')]).toEqual(['disputed disputed disputed', '$1\r\n1'])
  expect(found.error).toContain('has given a full sync')
  expect(a.node.verifier.checks.repair(found.check, found.members[2].runId)).toContain('No majority agrees')
  scene.ask(a, 'SET key:1 1')
  expect((await scene.verify()).result).toBe('equal')
  scene.spoil(c, 'SET key:1 y')
  expect((await scene.verify({ repair: true })).result).toBe('equal')
})

test('two of five are repaired one after the other', async () => {
  const scene = new Scene(undefined, 5)
  const odd = scene.servers.slice(3)
  for (const server of odd) scene.spoil(server, 'SET key:1 x')
  const atOnce = new Set()
  scene.world.onNote.add(() => atOnce.add(odd.filter(each => each.node.server.divergence.command).length))
  expect(await scene.verify({ repair: true })).toMatchObject({ result: 'equal', repaired: { length: 2 } })
  expect([...atOnce]).toEqual([0, 1])
})

test.each(MODES)('members that are down count against equality and a majority: %s', async mode => {
  const scene = new Scene(mode, 4)
  const [a, b, , d] = scene.servers
  d.kill()
  const partial = await scene.verify()
  expect([partial.result, states(partial)]).toEqual(['incomplete', 'equal equal equal absent'])
  scene.spoil(b, 'SET key:1 x')
  const syncs = scene.field(a, 'sync_full')
  const found = await scene.verify({ repair: true })
  expect([states(found), found.error]).toEqual([
    'disputed disputed disputed absent',
    expect.stringContaining('needs a majority'),
  ])
  expect(scene.field(a, 'sync_full')).toBe(syncs)
})

test('no repair begins while another member waits for its full sync', async () => {
  const scene = new Scene('', 5)
  const [a, , , d, e] = scene.servers
  for (const server of [d, e]) scene.spoil(server, 'SET key:1 x')
  scene.world.run(1000)
  const { check, members } = await scene.verify()
  scene.ask(d, 'CONFIG SET masterauth wrong')
  const answers = members.slice(3).map(({ runId }) => a.node.verifier.checks.repair(check, runId))
  expect(answers).toEqual([null, expect.stringMatching(/^TRYAGAIN/)])
  expect((await scene.verify({ repair: true })).error).toContain('10.0.1.4:6379 must complete its full sync')
})

test('no repair takes away a replica that min-replicas-to-write needs', async () => {
  const scene = new Scene('')
  const [a, b] = scene.servers
  scene.spoil(b, 'SET key:1 x')
  scene.ask(a, 'CONFIG SET min-replicas-to-write 2')
  expect((await scene.verify({ repair: true })).error).toContain('lower min-replicas-to-write')
  scene.ask(a, 'CONFIG SET min-replicas-to-write 1')
  expect((await scene.verify({ repair: true })).result).toBe('equal')
})

test('a save point does not keep a check from its end', async () => {
  const scene = new Scene('save 1 0\nrdb-key-save-delay 300000')
  scene.world.runUntil(() => scene.servers[1].node.server.keyspace.snapshotRunning)
  expect((await scene.verify()).result).toBe('equal')
  scene.world.runUntil(() => scene.servers[1].node.server.keyspace.snapshotRunning)
})

test('a server alone is not verified', async () => {
  expect(await new Scene('', 1).verify()).toMatchObject({
    result: 'incomplete',
    members: [{ state: 'alone' }],
  })
})

test('a replica that applies nothing is named', async () => {
  const scene = new Scene('')
  scene.ask(scene.servers[2], 'CLIENT PAUSE 60000 WRITE')
  expect((await scene.verify()).members[2]).toMatchObject({
    state: 'absent',
    reason: 'it does not answer the primary',
  })
})

test.each([
  ['a save of the primary', 0, 'SAVE', '+OK'],
  ['a save of a replica', 1, 'BGSAVE', '+Background saving started'],
  ['a rewrite', 1, 'BGREWRITEAOF', '+Background append only file rewriting started'],
  ['a reload', 1, 'DEBUG RELOAD', '+OK'],
  ['a lost link', 1, 'CLIENT KILL TYPE master', ':1'],
  ['a full sync', 0, 'DEBUG REPLICATE NO-SUCH-COMMAND', '+OK'],
  ['a flush', 0, 'FLUSHALL', '+OK'],
  ['a failover', 0, 'FAILOVER', '+OK'],
  ['a second check', 0, 'REPLCONF VERIFY-BEGIN x', ':2'],
])('%s during a check is served, and raises no alarm', async (name, at, line, reply) => {
  const scene = new Scene(`verify-interval 3\n${name === 'a full sync' ? '' : MODES[0]}`, 3, 5000)
  const server = scene.servers[at]
  const client = scene.connect(server)
  scene.world.runUntil(() => server.node.server.keyspace.giveWay !== null)
  expect(client.ask(line)).toBe(reply)
  scene.world.run(1500)
  expect(await scene.verify()).toMatchObject({ result: 'equal' })
  expect(scene.world.trace.filter(each => each.includes('server differs'))).toEqual([])
})

test('the tool tries again after a failover', async () => {
  const scene = new Scene()
  const client = scene.connect(scene.servers[0])
  const asked: string[] = []
  const witness = (host, words) => {
    if (words[1] === 'VERIFY-BEGIN' && asked.push(host) === 1) client.send('FAILOVER TO 10.0.1.2 6379')
  }
  expect(await scene.verify({ witness })).toMatchObject({ result: 'equal' })
  expect(asked).toEqual(['10.0.1.1', '10.0.1.2'])
})

test('the background finds a difference, which outlasts a failover and ends when the key is written', () => {
  const scene = new Scene('quorum-writes receipt\nverify-interval 0')
  const [a, b, c] = scene.servers
  scene.spoil(c, 'SET key:1 x')
  scene.world.run(2000)
  expect(scene.servers.map(server => server.node.verifier.loaded)).toEqual([null, null, null])
  scene.ask(a, 'CONFIG SET verify-interval 2')
  scene.world.run(500)
  expect(scene.field(a, 'verify_last_status')).toBe('different')
  scene.ask(a, 'FAILOVER TO 10.0.1.2 6379')
  scene.until(b, 'state', 'leader')
  expect(scene.alarms()).toEqual([false, false, true])
  expect(scene.ask(c, 'REPLCONF VERIFY-KEYS x')).toContain('"key:1"')
  scene.ask(b, 'SET key:1 y')
  scene.ask(b, 'CONFIG SET verify-interval 2')
  scene.world.run(3000)
  expect(scene.alarms()).toEqual([false, false, false])
})

test('the background leaves out a writable replica', () => {
  const scene = new Scene('verify-interval 1\nreplica-read-only no')
  scene.ask(scene.servers[1], 'SET own 1')
  scene.world.run(1500)
  expect([scene.field(scene.servers[0], 'verify_last_status'), ...scene.alarms()]).toEqual([
    'incomplete',
    false,
    false,
    false,
  ])
})

test('orders do nothing in a file, or from a client', async () => {
  const scene = new Scene()
  const [a, b, c] = scene.servers
  scene.spoil(b, 'SET key:1 x')
  await scene.verify({ repair: true })
  const syncs = scene.field(a, 'sync_full')
  scene.world.run(1500)
  c.kill()
  c.boot()
  scene.until(c, 'state', 'follower')
  scene.connect(c).write('PING "holdfast-verify {}"\r\n')
  scene.world.run(500)
  expect([c.node.verifier.loaded, scene.field(a, 'sync_full')]).toEqual([null, syncs])
})

test('refuses users who may not read all keys, or change roles, and requests that make no sense', () => {
  const scene = new Scene('user backup on nopass +sync +replconf\nuser copy on nopass +psync +replconf')
  const client = scene.connect(scene.servers[0])
  expect(client.ask('REPLCONF VERIFY-RESULT x')).toContain('no check of that number')
  expect(client.ask('REPLCONF VERIFY-REPAIR x')).toMatch(/^-TRYAGAIN/)
  expect(scene.ask(scene.servers[1], 'REPLCONF VERIFY-BEGIN x')).toContain('is a replica')
  client.ask('AUTH backup x')
  for (const verb of ['BEGIN', 'RESULT', 'KEYS'])
    expect(client.ask(`REPLCONF VERIFY-${verb} 1`)).toMatch(/^-NOPERM/)
  client.ask('AUTH copy x')
  expect(client.ask('REPLCONF VERIFY-REPAIR x')).toMatch(/^-NOPERM/)
})
