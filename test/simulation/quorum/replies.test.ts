/* What a reply waits for under quorum writes, on real servers in virtual time. */
import { describe, expect, test } from 'vitest'
import { allCommands } from '../../../server/commands/all.ts'
import { CommandEntry, flagBit, READS } from '../../../shared/command/entry.ts'
import type { VirtualClient } from '../world/client.ts'
import { Trio } from './trio.ts'

const ONE = '$1\r\n1'

/** Sends the requests in one packet while both replicas are frozen; returns the replies before and after. */
function whileFrozen(it: Trio, client: VirtualClient, lines: string[]): string[][] {
  for (const replica of it.servers.slice(1)) replica.pause(600)
  client.sendAtOnce(lines)
  it.world.run(400)
  const early = client.replies.splice(0)
  it.world.run(600)
  return [early, client.replies.splice(0)]
}

/** They administer a server or a connection, or give figures of it (docs/guarantees.md). */
const SHOW_NO_DATA = `
  acl|cat acl|genpass acl|whoami asking cluster|info cluster|keyslot cluster|links cluster|myid cluster|myshardid
  cluster|nodes cluster|shards cluster|slot-stats cluster|slots command command|count command|docs command|getkeys
  command|getkeysandflags command|info command|list function|kill function|stats himport|discard himport|discardall
  himport|prepare info lastsave memory|doctor memory|malloc-stats memory|purge memory|stats readonly readwrite role
  script|debug script|exists script|flush script|kill script|load script|show site|record time wait waitaof`
/** They make their own replies wait. */
const WAIT_BY_THEMSELVES = 'cluster|countkeysinslot cluster|getkeysinslot'

test('a command waits for what it shows, unless it is listed as one that shows no data', () => {
  const waits = READS | flagBit.write | flagBit.may_replicate | flagBit.admin
  const others = allCommands
    .map(each => new CommandEntry(each, null))
    .flatMap(entry => [entry, ...(entry.subcommands?.values() ?? [])])
    .filter(({ flags, name, run }) => run !== null && (flags & waits) === 0 && !name.endsWith('|help'))
    .filter(({ definition }) => !['connection', 'pubsub', 'transactions'].includes(definition.group))
  expect(others.map(({ name }) => name).sort(), 'Give it the flag shows_data, or list it').toEqual(
    `${SHOW_NO_DATA} ${WAIT_BY_THEMSELVES}`.trim().split(/\s+/).sort(),
  )
})

describe('what a reply waits for is fixed when its command runs', () => {
  test.each([
    ['receipt', ['SET paid 1', 'CLIENT QUORUM OFF']],
    ['receipt', ['SET paid 1', 'CLIENT SETNAME sentinel-0123abcd-cmd']],
    ['receipt', ['SET paid 1', 'CLIENT SETNAME quorum-member']],
    ['receipt', ['SET paid 1', 'CONFIG SET quorum-writes optional']],
    ['receipt', ['MULTI', 'SET paid 1', 'EXEC', 'CLIENT QUORUM OFF']],
    ['receipt', ["EVAL return(redis.call('set','paid',1)) 0", 'CLIENT QUORUM OFF']],
    ['optional', ['CLIENT QUORUM ON', 'SET paid 1', 'CLIENT QUORUM OFF']],
    ['optional', ['CLIENT QUORUM ON', 'SET paid 1', 'CLIENT QUORUM DEFAULT']],
    ['optional', ['CLIENT QUORUM ON', 'SET paid 1', 'RESET']],
  ])('%s: %j', (mode, lines) => {
    const it = new Trio(`quorum-writes ${mode}`)
    const [early, late] = whileFrozen(it, it.connect(it.servers[0]), lines)
    expect([early, late.length]).toEqual([[], lines.length])
  })

  test('a write without a quorum does not wait because the next request asks for one', () => {
    const it = new Trio('quorum-writes optional')
    const [early] = whileFrozen(it, it.connect(it.servers[0]), ['SET a 1', 'CLIENT QUORUM ON'])
    expect(early).toEqual(['+OK', '+OK'])
  })

  test.each(['no', 'receipt'])('a write that waits for the disks is not released by the mode %s', mode => {
    const it = new Trio('quorum-writes fsync')
    const [a, b, c] = it.servers
    const client = it.connect(a)
    for (const replica of [b, c]) it.ask(replica, 'CLIENT PAUSE 1000 WRITE')
    client.sendAtOnce(['SET paid 1', `CONFIG SET quorum-writes ${mode}`])
    it.world.run(800)
    expect([client.replies, it.info(a, 'mode')]).toEqual([[], 'fsync'])
    it.world.run(800)
    expect([client.replies, it.info(a, 'mode')]).toEqual([['+OK', '+OK'], mode])
  })
})

describe.each(['no', 'optional', 'fsync'])('a change to the mode %s', mode => {
  const line = `CONFIG SET quorum-writes ${mode}`

  test.each([line, `${line} timeout 60`])('outlasts its primary once %s is confirmed', request => {
    const it = new Trio('quorum-writes receipt\nshared-config yes')
    const [a, b] = it.servers
    for (const { disk } of it.servers) disk.syncMs = 50
    expect(it.ask(a, request)).toBe('+OK')
    a.losePower()
    it.ask(b, 'REPLICAOF NO ONE')
    it.world.run(5000)
    expect([it.ask(b, 'SET k 1'), it.info(b, 'mode')]).toEqual(['+OK', mode])
  })

  test('is not confirmed by a primary that is cut off, however often it is sent', () => {
    const it = new Trio()
    const [a] = it.servers
    it.isolate(a)
    for (let i = 0; i < 2; i++)
      expect(it.ask(a, line)).toMatch(/^-NOREPLICAS The mode is not confirmed.*1 of 3/)
    it.world.network.heal()
    expect([it.ask(a, line), it.info(a, 'mode')]).toEqual(['+OK', mode])
  })
})

test.each([
  [50, 50, 50],
  [5, 100, 100],
  [100, 5, 5],
  [100, 5, 150],
])('once fsync is confirmed, all servers may lose power (syncs of %i, %i and %i ms)', (...times) => {
  const it = new Trio()
  const [a] = it.servers
  for (const [i, { disk }] of it.servers.entries()) disk.syncMs = times[i]
  expect([it.ask(a, 'SET k 1'), it.ask(a, 'CONFIG SET quorum-writes fsync')]).toEqual(['+OK', '+OK'])
  for (const server of it.servers) server.losePower()
  for (const server of it.servers) server.boot()
  it.until(a, 'state', 'leader')
  expect(it.ask(a, 'GET k')).toBe('$1\r\n1')
})

test('a change of the mode is confirmed while a write is not', () => {
  const it = new Trio('quorum-writes optional')
  const [a, ...replicas] = it.servers
  for (const replica of replicas) it.ask(replica, 'CLIENT PAUSE 60000 WRITE')
  expect([it.ask(a, 'SET k 1'), it.ask(a, 'CONFIG SET quorum-writes RECEIPT')]).toEqual(['+OK', '+OK'])
})

test('a primary without its lease does not confirm the mode that it had', () => {
  const it = new Trio()
  const [a] = it.servers
  it.isolate(a)
  it.until(a, 'state', 'isolated')
  expect(it.ask(a, 'CONFIG SET quorum-writes receipt')).toMatch(/^-NOREPLICAS The mode is not confirmed/)
})

describe('a read waits only for the writes that concern it', () => {
  /** Of each pipeline: whether its replies come while `write` is not committed. */
  function answered(write: string, pipelines: string[][]): boolean[] {
    const it = new Trio()
    const [a, b, c] = it.servers
    it.ask(a, 'MSET old 1 dirty 1')
    it.ask(a, 'RPUSH names dirty')
    const [writer, ...readers] = Array.from({ length: 1 + pipelines.length }, () => it.connect(a))
    for (const replica of [b, c]) replica.pause(500)
    writer.send(write)
    it.world.run(10)
    for (const [i, lines] of pipelines.entries()) readers[i].sendAtOnce(lines)
    it.world.run(100)
    const done = () => readers.map(({ replies }, i) => replies.length === pipelines[i].length)
    const early = done()
    it.world.run(1000)
    expect(done()).not.toContain(false)
    return early
  }

  test('others are answered', () => {
    const reads = [
      ['GET old'],
      ['MGET old missing'],
      ['MULTI', 'GET old', 'EXEC'],
      ["EVAL_RO return(redis.call('get','old')) 0"],
      ["EVAL return(redis.call('get',KEYS[1])) 1 old"],
    ]
    expect(answered('SET dirty 2', reads)).not.toContain(false)
  })

  test('those that may show the key wait', () => {
    const reads = [
      ['GET dirty'],
      ['MGET old dirty'],
      ['GET dirty', 'GET old'],
      ['MULTI', 'GET dirty', 'EXEC'],
      ["EVAL_RO return(redis.call('get','dirty')) 0"],
      ['SORT_RO names BY nosort GET *'],
      ['KEYS *'],
      ['SCAN 0'],
      ['DBSIZE'],
      ['RANDOMKEY'],
      ['BLESS GET dirty'],
      ['BLESS SCAN 0 NO-EVICT'],
      ["EVAL return(redis.call('bless','get','dirty')) 0"],
    ]
    expect(answered('DEL dirty', reads)).not.toContain(true)
  })

  test.each([
    'FLUSHALL',
    'SWAPDB 0 1',
    'MOVE old 1',
    'RENAME dirty old',
    'SORT names ALPHA STORE old',
    'PEXPIRE old 1',
    "EVAL return(redis.call('del','old')) 0",
  ])('after %s', write => {
    expect(answered(write, [['EXISTS old']])).toEqual([false])
  })

  test('a transaction that is aborted waits for the write that has aborted it', () => {
    const it = new Trio()
    const [a] = it.servers
    const [watcher, writer] = [it.connect(a), it.connect(a)]
    for (const line of ['WATCH key', 'MULTI']) watcher.ask(line)
    writer.ask('CLIENT QUORUM OFF')
    for (const replica of it.servers.slice(1)) replica.pause(500)
    writer.ask('SET key 1')
    watcher.send('EXEC')
    it.world.run(300)
    expect(watcher.replies).toEqual([])
    it.world.run(500)
    expect(watcher.replies).toEqual(['*-1'])
  })

  test('a replica serves them for as long as its primary stands still', () => {
    const it = new Trio()
    const [a, b] = it.servers
    it.ask(a, 'SET old 1')
    it.world.run(500)
    it.ask(a, 'SET new 1')
    a.pause(10_000)
    it.world.run(5000)
    expect(it.ask(b, 'GET old')).toBe(ONE)
    expect(it.ask(b, 'GET new')).toMatch(/^-NOREPLICAS/)
  })
})
