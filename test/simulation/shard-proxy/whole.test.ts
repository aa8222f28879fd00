/* The URL answers as one server would, or refuses with the cause. No shard's answer passes for the whole. */
import { afterEach, beforeAll, expect, test } from 'vitest'
import { mergeInfo } from '../../../proxy/core/shards/info.ts'
import { allCommands } from '../../../server/commands/all.ts'
import { usesDatabase } from '../../../shared/command/argument-slot.ts'
import { nestingOf } from '../../../shared/command/nesting.ts'
import { CommandTable } from '../../../shared/command/table.ts'
import { Args } from '../../../shared/resp/args.ts'
import { VirtualClient } from '../world/client.ts'
import { ProxyMachine } from '../world/proxy-machine.ts'
import { A, B, C, start, stringsOf } from './start.ts'

let it: ReturnType<typeof start>
let second: ProxyMachine
const clients: VirtualClient[] = []

beforeAll(() => {
  it = start()
  second = new ProxyMachine(it.world, '10.0.3.2', [], `shards ${it.scene.servers[0].host}`)
  second.boot()
  it.world.runUntil(() => second.node.backend.connected === it.scene.servers.length)
})
afterEach(() => {
  connect('FLUSHALL')
  for (const client of clients.splice(0)) client.close()
  it.world.run(50)
})

function connectTo({ host }: ProxyMachine, ...lines: string[]): VirtualClient {
  const client = new VirtualClient(it.world, host)
  clients.push(client)
  for (const line of lines) {
    client.ask(line)
    if (lines[0] !== 'HELLO 3') continue
    // The client takes each element of a map or push for a reply.
    it.world.run(50)
    client.replies.length = 0
  }
  return client
}

const connect = (...lines: string[]) => connectTo(it.proxy, ...lines)
const script = (call: string, key = '') =>
  `EVAL return(redis.call('${call.replaceAll(' ', "','")}')) ${key === '' ? 0 : `1 ${key}`}`
const field = (client: VirtualClient, name: string) =>
  Number(new RegExp(`\n${name}:(\\d+)`).exec(client.ask('INFO')!)![1])
const rowsOf = (reply: string | null) => reply!.match(/^id=.*/gm) ?? []
const USE_ALL = [A, B, C].map(key => `GET ${key}`)

test('each command without keys that one shard answers alone has been judged', () => {
  const alone = new CommandTable(allCommands).entries().filter(entry => {
    const isPlain = entry.subcommands === null && !entry.name.endsWith('|help') && !usesDatabase(entry)
    return isPlain && nestingOf(entry, Args.of(entry.name, ''), 0) === 'anywhere'
  })
  const judged = {
    'are about the connection': `client|getname client|getredir client|id client|info client|trackinginfo
      acl|whoami readonly readwrite multi exec discard unwatch`,
    'have the same answer everywhere': `ping echo time lolwut pfselftest acl|cat acl|genpass cluster|keyslot
      command|count command|docs command|getkeys command|getkeysandflags command|info command|list module|list
      swapdb`,
    'read what every shard is given': `acl|dryrun acl|getrole acl|getuser acl|list acl|roles acl|users
      function|dump function|list ft.config|get ft.dictdump ft.explain ft.explaincli ft._list ft.syndump
      ft.aliaslist`,
    'are passed on by the node': `ft.aliasadd ft.aliasdel ft.aliasupdate ft.alter ft.create ft.dictadd
      ft.dictdel ft.drop ft.dropindex ft.synupdate ft._createifnx ft._alterifnx ft._dropindexifx ft._dropifx
      ft._aliasaddifnx ft._aliasdelifx`,
    'use the census': 'publish pubsub|channels pubsub|numpat pubsub|numsub',
    'are about the replicas of that shard': 'role wait waitaof',
  }
  const names = new Set(alone.map(({ name }) => name.replace(/^_/, '')))
  expect([...names].sort()).toEqual(Object.values(judged).join(' ').split(/\s+/).sort())
})

test('scripts and transactions at every shard count the subscribers of all proxies', () => {
  const client = connect()
  const other = connect('SELECT 1')
  const calls = ['PUBLISH news x', 'PUBSUB NUMSUB news', 'PUBSUB NUMPAT', 'PUBSUB CHANNELS n*']
  const expectCounts = (receivers: number) => {
    expect(client.ask(calls[0])).toBe(`:${receivers}`)
    for (const call of calls) {
      const right = client.ask(call)
      expect([A, B, C, ''].map(key => client.ask(script(call, key)))).toEqual(Array(4).fill(right))
      expect(other.ask(script(call))).toBe(right)
      expect(it.all(client, 'MULTI', `EXISTS ${C}`, call, 'EXEC').at(-1)).toBe(`*2\r\n:0\r\n${right}`)
    }
  }
  const near = connect('SUBSCRIBE news', 'PSUBSCRIBE n*')
  const far = connectTo(second, 'SUBSCRIBE news', 'PSUBSCRIBE *', 'PSUBSCRIBE n*')
  expectCounts(5)
  near.sendAtOnce(['UNSUBSCRIBE'])
  it.world.run(50)
  expectCounts(4)
  far.close()
  it.world.run(50)
  expectCounts(1)
  near.sendAtOnce(['RESET'])
  it.world.run(50)
  expectCounts(0)
})

test('more subscriptions than fit one request to a node are all counted when they are confirmed', () => {
  const names = Array.from({ length: 200 }, (_, i) => `${'x'.repeat(1000)}${i}`)
  const subscriber = connectTo(second)
  subscriber.sendAtOnce([`SUBSCRIBE ${names.join(' ')}`])
  it.world.runUntil(() => subscriber.replies.length === names.length)
  expect(connect().ask(script(`PUBLISH ${names.at(-1)} x`, C))).toBe(':1')
})

test('a subscription is confirmed when the primaries count it, unless one is silent for a second', () => {
  const { network } = it.world
  const publisher = connect(`GET ${C}`)
  const subscriber = connectTo(second)
  const subscribeDuringCut = (channel: string, ms: number): number => {
    network.cut(second.host, it.scene.owner(C)!.host)
    subscriber.sendAtOnce([`SUBSCRIBE ${channel}`])
    it.world.run(ms)
    network.heal()
    return subscriber.replies.length
  }
  expect(subscribeDuringCut('one', 200)).toBe(0)
  it.world.runUntil(() => subscriber.replies.length > 0)
  expect(publisher.ask(script('PUBLISH one x', C))).toBe(':1')
  it.world.run(50)
  subscriber.replies.length = 0
  // The proxy dials that node again, and sends all counts anew.
  expect(subscribeDuringCut('two', 5000)).toBe(1)
  it.world.run(5000)
  expect(publisher.ask(script('PUBSUB NUMSUB one two', C))!.match(/:\d/g)).toEqual([':1', ':1'])
})

test.each([
  'INFO',
  'INFO memory',
  'LASTSAVE',
  'SLOWLOG LEN',
  'SLOWLOG RESET',
  'PUBSUB SHARDNUMSUB a',
  'MEMORY STATS',
  'CLUSTER INFO',
  'FT.CURSOR READ index 1',
])('a script may not run %s', call => {
  for (const client of [connect(), connect('SELECT 1')])
    expect(client.ask(script(call, A))).toMatch(/^-ERR .* only one of the shards/)
})

test('a script may read the version', () => {
  expect(connect().ask(script('INFO server'))).toMatch(/redis_version:.*redis_mode:standalone/s)
})

test.each(['at once', 'one by one'])('reports in a transaction that is sent %s cover all shards', how => {
  connect(`SET ${A} 1`, `SET ${B} 1`)
  connect(`SSUBSCRIBE ${A}`)
  const client = connect('SELECT 1')
  const run = (...lines: string[]) =>
    how === 'at once' ? it.all(client, ...lines).at(-1) : lines.map(line => client.ask(line)).at(-1)
  expect(run('MULTI', 'INFO server', 'DBSIZE', 'EXEC')).toMatch(/^\*2\r.*redis_mode:standalone.*\n:0$/s)
  expect(run('WATCH k', 'MULTI', 'SET k 1', 'INFO keyspace', 'DEL k', 'EXEC')).toMatch(
    /db0:keys=2,.*db1:keys=1,.*\n:1$/s,
  )
  expect(run('MULTI', 'DBSIZE', `PUBSUB SHARDNUMSUB ${A}`, 'CONFIG GET dir', 'EXEC')).toMatch(
    /:1\r\n-ERR Each/,
  )
  client.ask('WATCH k')
  connect('SELECT 1', 'SET k 2')
  expect(run('MULTI', 'INFO', 'EXEC')).toBe('*-1')
})

test('CONFIG names no file of one shard, and maxmemory is that of all', () => {
  const client = connect()
  for (const name of ['dir', 'DBFILENAME', 'port appenddirname'])
    expect(client.ask(`CONFIG GET ${name}`)).toMatch(/^-ERR .* no file has all the keys/)
  expect(stringsOf(client.ask('CONFIG GET d*'))).toContain('databases')
  expect(stringsOf(client.ask('CONFIG GET d*'))).not.toContain('dir')
  expect(stringsOf(client.ask('CONFIG GET cluster-enabled'))).toEqual(['cluster-enabled', 'no'])
  expect(client.ask('CONFIG SET maxmemory-samples 5 maxmemory 300mb')).toBe('+OK')
  expect(stringsOf(it.scene.ask(it.scene.owner(B)!, 'CONFIG GET maxmemory'))[1]).toBe(String(100 << 20))
  expect(stringsOf(client.ask('CONFIG GET maxmem*y'))).toContain(String(300 << 20))
  expect(field(client, 'maxmemory')).toBe(300 << 20)
  expect(it.all(client, 'CONFIG SET maxmemory x', 'CONFIG SET maxmemory 0')).toEqual([
    expect.stringMatching(/^-ERR/),
    '+OK',
  ])
})

test('INFO counts each client and each subscription once', () => {
  const client = connect()
  const names = ['connected_clients', 'pubsub_clients', 'pubsub_patterns', 'tracking_clients']
  it.world.run(1500)
  const before = names.map(name => field(client, name))
  for (const proxy of [it.proxy, second]) {
    for (const key of [A, B, C]) connectTo(proxy, `GET ${key}`)
    connectTo(proxy)
    connectTo(proxy, ...USE_ALL, 'PSUBSCRIBE *')
    connectTo(proxy, `SSUBSCRIBE ${B}`, `SSUBSCRIBE ${C}`)
    connectTo(proxy, 'HELLO 3', 'CLIENT TRACKING ON')
  }
  it.world.run(1500)
  expect(names.map((name, i) => field(client, name) - before[i])).toEqual([14, 4, 1, 2])
  expect(client.ask('INFO clients')).not.toContain('proxied')
})

test('INFO shows the trouble of any shard, and the documents of all', () => {
  const text = (status: string, ready: number) =>
    `# Some\r\nhealth_status:${status}\r\nhealth_ready:${ready}\r\nsearch_total_num_docs_in_indexes:2\r\n`
  const own = { runId: '', clients: 0, subscribers: 0 }
  const merged = mergeInfo([text('healthy', 1), text('failing', 0)], [], 0, own)
  expect(merged).toBe(text('failing', 0).replace(':2', ':4'))
})

test('CLIENT LIST has one row for each client, with all of its state', () => {
  const client = connect()
  const subscriber = connect('HELLO 3', 'CLIENT SETNAME sub', ...USE_ALL, 'PSUBSCRIBE *', `SSUBSCRIBE ${C}`)
  const id = subscriber.ask('CLIENT ID')!.slice(1)
  const row = [expect.stringMatching(new RegExp(`^id=${id} .* flags=P db=0 sub=0 psub=1 ssub=1 `))]
  for (const filter of ['NAME sub', `ID ${id}`, 'TYPE pubsub'])
    expect(rowsOf(client.ask(`CLIENT LIST ${filter}`))).toEqual(row)
  subscriber.keepsBytes = true
  subscriber.sendAtOnce(['CLIENT INFO'])
  it.world.run(50)
  expect(subscriber.received.match(/id=.*/g)).toEqual(row)
  expect(client.ask('CLIENT LIST TYPE normal')).not.toContain('name=sub')
  const count = rowsOf(client.ask('CLIENT LIST')).length
  connect()
  it.world.run(1500)
  expect(rowsOf(client.ask('CLIENT LIST')).length).toBe(count + 1)
})

test('CLIENT KILL chooses and counts clients, not their legs', () => {
  const named = (...lines: string[]) => connectTo(second, 'CLIENT SETNAME mine', ...lines)
  const killer = connect('HELLO 3', 'CLIENT SETNAME mine', 'SUBSCRIBE own')
  const [busy, subscriber] = [named(...USE_ALL), named(...USE_ALL, 'PSUBSCRIBE *')]
  const idle = [A, B, C].map(key => named(`GET ${key}`))
  const kill = (filter: string) => {
    const reply = killer.ask(`CLIENT KILL NAME mine ${filter}`)
    it.world.run(50)
    return [reply, ...[...idle, busy, subscriber, killer].map(({ isClosed }) => Number(isClosed))].join(' ')
  }
  it.world.run(3000)
  busy.ask(`GET ${A}`)
  expect(kill('TYPE normal IDLE 2')).toBe(':3 1 1 1 0 0 0')
  expect(kill('TYPE pubsub')).toBe(':1 1 1 1 0 1 0')
  expect(kill('TYPE nothing')).toMatch(/^-ERR Unknown client type/)
  expect(kill('SKIPME NO')).toBe(':2 1 1 1 1 1 1')
})

test('before nodes that do not know LEGS, CLIENT LIST and CLIENT KILL still work', () => {
  const routers = it.scene.servers.map(({ node }) => node.server.router!)
  const { surveyLegs } = routers[0]
  for (const router of routers) router.surveyLegs = () => false
  const victim = connect('CLIENT SETNAME old', ...USE_ALL, 'SUBSCRIBE news')
  const replies = it.all(connect(), 'CLIENT LIST NAME old', 'CLIENT KILL NAME old TYPE pubsub')
  for (const router of routers) router.surveyLegs = surveyLegs
  expect([rowsOf(replies[0]).length, replies[1]]).toEqual([1, ':1'])
  it.world.runUntil(() => victim.isClosed)
})

test('a log lists the newest entries of all shards, as many as were asked for', () => {
  const client = connect('ACL SETUSER nobody on nopass +@all', 'ACL LOG RESET')
  const refused = connect('AUTH nobody x')
  for (const key of [A, C, B]) {
    refused.ask(`GET ${key}`)
    it.world.run(10)
  }
  const objects = stringsOf(client.ask('ACL LOG 2')).filter((_, i, all) => all[i - 1] === 'object')
  expect(objects).toEqual([B, C])
  client.ask('CONFIG SET slowlog-log-slower-than 0')
  it.all(client, ...USE_ALL, ...USE_ALL, ...USE_ALL, ...USE_ALL)
  client.ask('CONFIG SET slowlog-log-slower-than 10000')
  const heads = it.all(client, 'SLOWLOG GET', 'SLOWLOG GET 2', 'COMMANDLOG GET 1 slow')
  expect(heads.map(each => each.split('\r')[0])).toEqual(['*10', '*2', '*1'])
})

test('SSUBSCRIBE takes channels of any slots, or none if the user lacks one', () => {
  const client = connect(`ACL SETUSER narrow on nopass +@all &${A}`)
  const subscriber = connect('SELECT 1')
  subscriber.sendAtOnce([`SSUBSCRIBE ${C} ${A} {${C}}2`])
  it.world.run(100)
  expect(subscriber.replies.splice(0).map(each => each.split('\r\n').slice(-2).join())).toEqual([
    `${C},:1`,
    `${A},:2`,
    `{${C}}2,:3`,
  ])
  expect(connect('AUTH narrow x').ask(`SSUBSCRIBE ${A} ${C}`)).toMatch(/^-NOPERM/)
  expect(it.all(client, `SPUBLISH ${A} x`, `SPUBLISH ${C} x`)).toEqual([':1', ':1'])
})

test('a shard channel outside the slot of a database is refused with advice that helps there', () => {
  const client = connect('SELECT 1')
  const advice = /hash tag \{1\} of its database/
  expect(it.all(client, 'MULTI', 'SET k 1', `SPUBLISH ${A} x`, 'EXEC')[2]).toMatch(advice)
  expect(client.ask(script(`SPUBLISH ${A} x`))).toMatch(advice)
  expect(client.ask(script('SPUBLISH {1}news x'))).toBe(':0')
})

test.each(['SELECT 0', 'PING'])('%s between reads costs no round trip', line => {
  const client = connect(...USE_ALL)
  const { host } = it.scene.owner(A)!
  const callsAt = () =>
    Number(/keyspace_hits:(\d+)/.exec(it.scene.ask(it.scene.owner(C)!, 'INFO stats')!)![1])
  it.all(client, `SET ${C} 1`)
  const before = callsAt()
  it.world.network.cut(host, it.proxy.host)
  client.sendAtOnce(Array.from({ length: 20 }, () => [`GET ${A}`, line, `GET ${C}`, line]).flat())
  it.world.run(100)
  it.world.network.heal()
  // All reads have run although the first has no reply yet.
  expect(callsAt() - before).toBe(20)
  it.world.runUntil(() => client.replies.length === 80)
})

test('a request in a transaction does not look at the earlier ones', () => {
  const client = connect('MULTI', `INCR ${A}`)
  const { queued } = [...it.proxy.node.backend.sessions].at(-1).router.transaction
  let looks = 0
  queued[0] = new Proxy(queued[0], { get: (step, name) => ++looks && step[name] })
  for (let i = 0; i < 5; i++) expect(client.ask(`INCR ${A}`)).toBe('+QUEUED')
  expect(looks).toBe(0)
})

test('the next primary of a shard counts the subscribers at once', () => {
  connectTo(second, 'SUBSCRIBE news')
  it.scene.owner(C)!.kill()
  expect(connect().ask(script('PUBLISH news x', C))).toBe(':1')
})
