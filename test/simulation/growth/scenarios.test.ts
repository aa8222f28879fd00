/* What a growth to shards takes along. */
import { hash } from 'node:crypto'
import { describe, expect, test } from 'vitest'
import { VirtualClient } from '../world/client.ts'
import { Scene } from './scene.ts'

const bulk = (text: string) => `$${text.length}\r\n${text}`
const lastWords = ({ replies }: VirtualClient) => replies.splice(0).map(reply => reply.split('\r\n').at(-1))

async function grow(it: Scene, ...during: Parameters<Scene['toolThatDoes']>): Promise<string> {
  const { code, stdout, stderr } = await it.adopt([], it.toolThatDoes(...during))
  expect(code, stdout + stderr).toBe(0)
  return stdout + stderr
}

test('connections stay as they are', { tags: 'long' }, async () => {
  const it = new Scene()
  it.connect(['MSET a 1 b 2 c 3 d 4 e 5 f 6', 'CONFIG SET notify-keyspace-events K$'])
  const named = it.connect(['SELECT 1', 'RPUSH q x y', 'CLIENT SETNAME app'])
  const id = named.ask('CLIENT ID')
  const queuing = it.connect(['MULTI', 'INCR a'])
  const watching = it.connect(['WATCH b'])
  const scanning = it.connect()
  const [, , cursor, ...seen] = scanning.ask('SCAN 0 COUNT 1')!.split('\r\n')
  const [blocked, muted, halfway] = [it.connect(), it.connect(), it.connect()]
  blocked.send('BLPOP jobs 0')
  muted.send('CLIENT REPLY OFF')
  halfway.write('*2\r\n$3\r\nGET\r\n$1')
  const listeners = ['SUBSCRIBE news', 'SSUBSCRIBE part', 'PSUBSCRIBE __keyspace@0__:?'].map(line =>
    it.connect([line], 1),
  )
  await grow(it)

  expect([named.ask('RPOP q'), named.ask('CLIENT GETNAME'), named.ask('CLIENT ID')]).toEqual([
    bulk('y'),
    bulk('app'),
    id,
  ])
  expect([queuing.ask('INCR a'), queuing.ask('EXEC')]).toEqual(['+QUEUED', '*2\r\n:2\r\n:3'])
  expect(['MULTI', 'INCR b', 'EXEC'].map(line => watching.ask(line))).toEqual(['+OK', '+QUEUED', '*-1'])
  for (let next = cursor; next !== '0';) {
    const lines = it.ask(`SCAN ${next} COUNT 10000`, it.proxies[1])!.split('\r\n')
    next = lines[2]
    seen.push(...lines.slice(3))
  }
  expect(seen).toEqual(expect.arrayContaining([...'abcdef']))
  muted.send('INCR c')
  expect([muted.ask('CLIENT REPLY ON'), muted.ask('GET c')]).toEqual(['+OK', bulk('4')])
  halfway.write('\r\nd\r\n')
  it.connect(['RPUSH jobs one', 'PUBLISH news two', 'SPUBLISH part three', 'SET b 0'])
  it.world.run(500)
  expect([halfway, blocked, ...listeners].map(lastWords)).toEqual([
    ['4'],
    ['one'],
    ['two'],
    ['three'],
    ['incrby', 'incrby', 'incrby', 'set'],
  ])
  expect(it.reasons).toEqual([])
})

describe('a growth', { tags: 'long' }, () => {
  test('takes along users, settings, libraries, scripts and indexes, also those of the last moment', async () => {
    const it = new Scene()
    const library = (name: string) =>
      `FUNCTION LOAD #!lua\tname=${name}\nredis.register_function("${name}",function()return(7)end)`
    const belongings = (name: string) => [
      `ACL SETUSER ${name} on >secret ~${name}:* +@all`,
      library(name),
      `SCRIPT LOAD return"${name}"`,
      `FT.CREATE ${name} PREFIX 1 ${name}: SCHEMA n NUMERIC`,
      ...[1, 2, 3].map(n => `HSET ${name}:${n} n ${n}`),
    ]
    const admin = it.connect([...belongings('early'), 'ACL SETUSER gone on', 'CONFIG SET timeout 700'])
    const shop = it.connect(['AUTH early secret'])
    const late = [...belongings('late'), 'ACL DELUSER gone', 'CONFIG SET maxmemory-policy volatile-lru']
    await grow(it, 'PROXY GROWTH HOLD', admin, late)
    expect(admin.replies.splice(0).filter(reply => reply.startsWith('-'))).toEqual([])
    for (const name of ['early', 'late']) {
      const sha = hash('sha1', `return"${name}"`)
      const client = it.connect([], 1)
      expect(client.ask(`AUTH ${name} secret`)).toBe('+OK')
      expect([client.ask(`FCALL ${name} 0`), client.ask(`EVALSHA ${sha} 0`)]).toEqual([':7', bulk(name)])
      expect(admin.ask(`FT.SEARCH ${name} * LIMIT 0 0`)).toBe('*1\r\n:3')
    }
    expect([shop.ask('HGET early:1 n'), shop.ask('GET other')]).toEqual([
      bulk('1'),
      expect.stringMatching(/^-NOPERM/),
    ])
    expect(admin.ask('ACL USERS')).not.toContain('gone')
    expect(admin.ask('CONFIG GET timeout maxmemory-policy')!.split('\r\n')).toEqual(
      expect.arrayContaining(['700', 'volatile-lru']),
    )
  })

  test('repeats commands whose form in the log no client may send', async () => {
    const it = new Scene()
    const client = it.connect(['XADD s 1-1 f v', 'XGROUP CREATE s g 0', 'XADD s IDMP p one * f v'])
    const during = [
      'XREADGROUP GROUP g c STREAMS s >',
      'XNACK s g FAIL IDS 1 1-1',
      'XADD s IDMP p one * f v',
      'XADD s MAXLEN ~ 100 IDMP p two * f v',
      'XAUTOCLAIM s g other 0 0 COUNT 1',
      'XINFO STREAM s FULL',
    ]
    expect(await grow(it, 'PROXY GROWTH HOLD', client, during)).not.toContain('anew')
    const withoutTimes = (reply: string | null | undefined) =>
      reply?.replace(/(seen|active)-time\r\n:-?\d+/g, '')
    expect(client.replies.filter(reply => reply.startsWith('-'))).toEqual([])
    expect(withoutTimes(it.ask('XINFO STREAM s FULL'))).toBe(withoutTimes(client.replies.at(-1)))
  })

  test('refuses time series whose rule would end', async () => {
    const it = new Scene()
    it.connect(['TS.CREATE a', 'TS.CREATE b', 'TS.CREATERULE a b AGGREGATION avg 10'])
    expect((await it.adopt()).stderr).toContain('is fed by a in another slot')
  })

  test('keeps a key that is renewed after its time has passed at the shards', async () => {
    const it = new Scene()
    const client = it.connect(['SET lease mine PX 3000', 'HSET h f 1', 'HPEXPIRE h 3000 FIELDS 1 f'])
    const loaded = Promise.withResolvers<void>()
    let isFirst = true
    const tool = it.tool((_, [name]) => {
      if (!/^RESTORE|^SELECT/.test(name) || !isFirst) return undefined
      isFirst = false
      client.send('PERSIST lease')
      client.send('HPERSIST h FIELDS 1 f')
      it.world.time.after(4000, () => loaded.resolve(it.world.time.settle()))
      return loaded.promise
    })
    const { code, stderr } = await it.adopt([], tool)
    expect([code, stderr, isFirst], 'the renewed keys').toEqual([
      0,
      expect.not.stringContaining('anew'),
      false,
    ])
    expect([it.ask('GET lease'), it.ask('HGET h f')], 'the renewed keys').toEqual([bulk('mine'), bulk('1')])
  })

  test('does not switch after a write that has followed the hold', async () => {
    const it = new Scene()
    const client = it.connect(['SET a 1'])
    await grow(it, 'PROXY GROWTH SWITCH', client, ['SET a 2'], 2500)
    expect([client.replies, it.ask('GET a')], 'the last write').toEqual([['+OK'], bulk('2')])
  })

  test('names the clients of the sentinels, which then get errors', async () => {
    const it = new Scene()
    const [reader, listener] = ['CLIENT SETNAME legacy', 'SUBSCRIBE news'].map(line => {
      const client = new VirtualClient(it.world, it.primary.host)
      client.ask(line)
      return client
    })
    it.ask('SET a 1')
    expect(await grow(it)).toMatch(/do not use the URL.* name=legacy/)
    expect([reader.ask('SET a 2'), listener.isClosed], 'the old primary').toEqual([
      expect.stringMatching(/^-MASTERDOWN .* moved to shards/),
      true,
    ])
    it.primary.kill()
    it.world.run(5000)
    for (const server of it.old.servers.filter(({ isRunning }) => isRunning))
      expect(it.ask('GET a', server)).toMatch(/^-MASTERDOWN .* moved to shards/)
    it.proxies[0].kill()
    it.proxies[0].boot()
    expect(it.ask('GET a')).toBe(bulk('1'))
    expect((await it.adopt()).code).toBe(0)
    expect((await it.adopt(['--drop'])).stderr).toContain('has moved to its shards already')
  })

  test('ends at a write that shards could not repeat, and can be dropped', async () => {
    const it = new Scene()
    const client = it.connect(['SET a 1'])
    const { code, stderr } = await it.adopt([], it.toolThatDoes('PROXY GROWTH HOLD', client, ['RENAME a b']))
    expect([code, stderr]).toEqual([
      1,
      expect.stringMatching(/RENAME "?a"?, which has keys of several slots/),
    ])
    expect((await it.adopt(['--drop'])).stdout).toContain('The move is dropped.')
    expect([it.ask('RENAME b c'), it.ask('PROXY GROWTH', it.primary)]).toEqual(['+OK', bulk('')])
    expect(it.proxies[0].node.heir.cluster).toBe(null)
    await grow(it)
    expect(it.ask('MGET a b c')).toBe(`*3\r\n$-1\r\n$-1\r\n${bulk('1')}`)
  })

  test('refuses a cluster that has keys', async () => {
    const it = new Scene()
    const client = new VirtualClient(it.world, it.shards.owner('a')!.host)
    const tool = it.toolThatDoes('PROXY GROWTH BEGIN', client, ['SET a precious'])
    expect((await it.adopt([], tool)).stderr).toContain('has keys or functions, which the move would delete')
    expect(it.shards.ask(it.shards.owner('a')!, 'GET a')).toBe(bulk('precious'))
  })
})

test("the history on the old servers' disks goes along", { tags: 'long' }, async () => {
  const it = new Scene(1, ['backup-to local'])
  const { world } = it
  it.connect(['SET early then'])
  world.run(2000)
  const moment = new Date(it.primary.wallUs() / 1000).toISOString()
  world.run(1000)
  it.connect(['DEL early'])
  expect(await grow(it)).not.toContain('stays on the disks')
  for (const host of it.old.hosts) host.kill()
  const restore = () =>
    it.tool().run(['restore', '--at', moment, '--match', 'early', '-u', it.shards.servers[0].host])
  expect(await restore()).toMatchObject({ code: 0 })
  expect(it.ask('GET early')).toBe(bulk('then'))
})
