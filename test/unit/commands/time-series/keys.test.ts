// What becomes of rules and labels when keys come and go, and who may see them.
import { describe, expect, it, vi } from 'vitest'
import { ClusterNode, NodeFlag } from '../../../../server/cluster/cluster-node.ts'
import { timeSeriesCommands } from '../../../../server/commands/time-series/index.ts'
import { dropDatabases, freshDatabases, replaceData } from '../../../../server/persistence/replace-data.ts'
import { keySlot, SLOT_COUNT } from '../../../../shared/bytes/key-slot.ts'
import { ServerRoom } from '../server-room.ts'

class Room extends ServerRoom {
  constructor(options: Record<string, string> = {}) {
    super(options, timeSeriesCommands)
  }

  /** `requests` are separated by semicolons. */
  given(requests: string): this {
    for (const request of requests.split('; ')) expect(this.say(request), request).not.toMatch(/^-/)
    return this
  }

  dump(key: string): string {
    const reply = this.raw(['DUMP', key])
    return reply.slice(reply.indexOf('\n') + 1, -2)
  }

  /** The source and the destinations that TS.INFO names. */
  links(key: string): string {
    const [, source, rules] = /sourceKey (\S+) \+rules (.*) \+ignoreMaxTime/.exec(this.say(`TS.INFO ${key}`))!
    return [source, '>', ...(rules.match(/"\w+"/g) ?? [])].join(' ').replace(/\(nil\) |"/g, '')
  }
}

describe('a rule', () => {
  const ruled = (): Room =>
    new Room().given('TS.CREATE a; TS.CREATE b; TS.CREATERULE a b AGGREGATION sum 10; TS.ADD a 1 5')

  it('follows RENAME of either end', () => {
    const room = ruled().given('RENAME a c; RENAMENX b d; TS.ADD c 10 1')
    expect([room.links('c'), room.links('d'), room.say('TS.GET d')]).toEqual(['> d', 'c >', '[:0 +5]'])
  })

  it.each([
    'DEL b; TS.CREATE b',
    'SET b 1; DEL b; TS.CREATE b',
    'PEXPIRE b 0; TS.CREATE b',
    'TS.CREATE c; RENAME c b',
    'MOVE b 1; TS.CREATE b',
    'COPY b c; COPY c b REPLACE',
    'COPY a c; COPY c a REPLACE',
    'RENAME b a; TS.CREATE b',
    'RENAME a b; TS.CREATE a',
    'DEL a; TS.ADD a 1 5',
  ])('ends with %s, and can be made again', requests => {
    const room = ruled().given(requests)
    const before = room.say('TS.RANGE b - +')
    room.given('TS.ADD a 10 1')
    expect([room.links('a'), room.links('b'), room.say('TS.RANGE b - + LATEST')]).toEqual(['>', '>', before])
    room.given('TS.CREATERULE a b AGGREGATION max 10; TS.ADD a 20 2; TS.ADD a 30 3')
    expect([room.links('a'), room.say('TS.GET b')]).toEqual(['> b', '[:20 +2]'])
  })

  it('that has ended does not take over a destination that gets its name', () => {
    const room = ruled().given('TS.CREATE c; TS.CREATERULE a c AGGREGATION count 10; TS.ADD a 2 5')
    room.given('DEL b; RENAME c b; TS.ADD a 10 1')
    expect([room.links('a'), room.say('TS.RANGE b - +')]).toEqual(['> b', '[[:0 +1]]'])
  })

  it('finds an expired destination gone, and the log says so first', () => {
    const room = ruled().given('PEXPIRE b 5')
    room.logged()
    room.pass(10)
    room.given('TS.ADD a 10 1')
    expect(room.logged()).toEqual(['DEL b', 'TS.ADD a 10 1'])
  })

  it('goes on where both ends are restored under their names, and nowhere else', () => {
    const [from, to] = [ruled(), new Room()]
    to.raw(['RESTORE', 'a', '0', from.dump('a')])
    to.given('TS.ADD a 2 1')
    to.raw(['RESTORE', 'b', '0', from.dump('b')])
    to.raw(['RESTORE', 'other', '0', from.dump('a')])
    to.given('TS.ADD a 10 1; TS.ADD other 20 1')
    expect([to.links('a'), to.links('other'), to.say('TS.RANGE b - +')]).toEqual(['> b', '>', '[[:0 +6]]'])
  })

  it.each(['TS.ADD a 10 1', 'TS.ADD a 0 1', 'TS.DEL a 0 5'])(
    'makes WATCH and tracking hear of %s',
    request => {
      const room = ruled().given(request === 'TS.ADD a 10 1' ? 'PING' : 'TS.ADD a 10 1')
      const [watcher, tracker] = [room.connect(), room.connect()]
      for (const line of ['WATCH b', 'MULTI']) room.say(line, watcher)
      for (const line of ['HELLO 3', 'CLIENT TRACKING ON', 'TS.GET b']) room.say(line, tracker)
      room.given(request)
      expect(room.raw(['EXEC'], watcher)).toBe('*-1\r\n')
      expect(room.heard(tracker)).toMatch(/invalidate\r\n\*1\r\n\$1\r\nb/)
    },
  )
})

describe('the index of labels', () => {
  const labelled = (options = {}): Room =>
    new Room(options).given('TS.CREATE a LABELS room 1 room 1 room 2; TS.CREATE b LABELS room 1')
  const found = (room: Room): string => room.say('TS.QUERYINDEX room=(1,2)').replace(/[[\]"]/g, '')

  it.each([
    ['DEL a', 'b'],
    ['UNLINK a', 'b'],
    ['SET a 1', 'b'],
    ['SET a 1 EX 10', 'b'],
    ['MSET a 1 b 1', ''],
    ['SADD s 1; SUNIONSTORE a s', 'b'],
    ['SET s 1; RENAME s a', 'b'],
    ['EXPIRE a 10; PERSIST a', 'a b'],
    ['PEXPIRE a 0', 'b'],
    ['RENAME a c', 'b c'],
    ['RENAME a b', 'b'],
    ['COPY a c', 'a b c'],
    ['COPY a c DB 1; SELECT 1', 'c'],
    ['MOVE a 1', 'b'],
    ['MOVE a 1; SELECT 1', 'a'],
    ['SWAPDB 0 0', 'a b'],
    ['SWAPDB 0 1', ''],
    ['SWAPDB 0 1; SELECT 1; DEL b', 'a'],
    ['FLUSHDB; TS.CREATE b LABELS room 2', 'b'],
    ['TS.ALTER a LABELS room 3; TS.ALTER b RETENTION 1', 'b'],
  ])('is right after %s', (requests, keys) => {
    const room = labelled().given(requests)
    expect(found(room)).toBe(keys)
    for (const db of [0, 1]) room.given(`SELECT ${db}; DEL a b c`)
    expect(room.server.keyspace.state.labelBytes).toBe(0)
  })

  it('is right after RESTORE and expiry', () => {
    const room = labelled()
    room.raw(['RESTORE', 'c', '5', room.dump('a')])
    expect(found(room)).toBe('a b c')
    room.pass(10)
    expect(room.say('TS.MGET FILTER room=2')).toBe('[["a" [] []]]')
  })

  it('follows a removal without a command, as by eviction, and counts as memory', () => {
    const room = labelled()
    const { server } = room
    const before = server.usedMemory() - server.keyspace.arena.used
    server.keyspace.databases[0].writeKey(Buffer.from('a'), 0, 1)
    server.keyspace.databases[0].remove()
    expect(found(room)).toBe('b')
    expect(server.usedMemory() - server.keyspace.arena.used).toBeLessThan(before)
  })

  it('comes with data that is loaded beside the old, unless that is dropped', () => {
    const room = labelled()
    const { keyspace } = room.server
    const payload = Buffer.from(room.dump('a'), 'latin1')
    function load(key: string) {
      const fresh = freshDatabases(room.server)
      keyspace.payloads.read(payload[0], payload, 0, payload.length, Buffer.from(key), -1)
      fresh[0].writeKey(Buffer.from(key), 0, key.length)
      fresh[0].adoptDetached(keyspace.detached)
      return fresh
    }
    dropDatabases(room.server, load('dropped'))
    expect(found(room)).toBe('a b')
    replaceData(room.server, load('loaded'))
    expect(found(room)).toBe('loaded')
    room.given('DEL loaded')
    expect(keyspace.state.labelBytes).toBe(0)
  })

  it('does not listen to a database without labels', () => {
    const room = new Room().given('TS.ADD a 1 1; SET b 1')
    expect(room.server.keyspace.databases[0].changes).toBe(null)
  })

  it('shows a user only the keys that it may read', () => {
    const room = labelled().given('ACL SETUSER u on nopass +@timeseries %R~a %W~b; AUTH u any')
    expect(found(room)).toBe('a')
    expect(room.say('TS.MGET FILTER room=2')).toBe('[["a" [] []]]')
    for (const request of ['TS.MGET FILTER room=1', 'TS.MRANGE - + FILTER room=1'])
      expect(room.say(request)).toMatch(/^-NOPERM TSDB/)
  })

  it('leaves out hidden slots, and does not answer for a part of a cluster', () => {
    const room = new Room({ 'cluster-enabled': 'yes' })
    const { topology } = room.node.routing.router
    for (let slot = 0; slot < SLOT_COUNT; slot++) topology.setOwner(slot, topology.myself)
    topology.isUp = true
    room.given('TS.CREATE a LABELS room 1; TS.CREATE b LABELS room 1')
    const slot = keySlot(Buffer.from('a'), 0, 1)
    room.server.keyspace.slots.setHidden(slot, true)
    expect(found(room)).toBe('b')
    room.server.keyspace.slots.setHidden(slot, false)
    expect(found(room)).toBe('a b')
    room.node.routing.flush(slot)
    expect(room.say('TS.MGET FILTER room=1')).toBe('[["b" [] []]]')
    topology.setOwner(0, new ClusterNode('f'.repeat(40), NodeFlag.primary))
    expect(room.given('MULTI; TS.QUERYINDEX room=1').say('EXEC')).toContain('asks all shards')
  })
})

it.each([
  ['an update', 3, 'TS.ADD k 2 3.001953125', 2],
  ['a deletion', 3.001953125, 'TS.DEL k 3 4', 2],
  ['an update in release 0.2.0, which did not split it,', 3, 'TS.ADD k 2 3.001953125', 1],
])('a chunk that %s triples can be loaded', (_, second, request, chunks) => {
  const room = new Room().given('TS.CREATE k CHUNK_SIZE 1048576 DUPLICATE_POLICY LAST')
  const series = room.server.keyspace.values.series.open()
  // The third value has a window so wide that the next change begins a new one.
  for (const [n, value] of [2, second, Math.PI, 2].entries()) series.put(n + 1, value, 'last')
  if (second === 3) series.remove(3, 4)
  for (let time = 5; time < 1_400_000; time++) series.put(time, 2 + (time % 2), 'last')
  expect(series.chunks.length).toBe(1)
  if (chunks === 1) Object.assign(series, { splitOvergrown: () => {} })
  room.given(request)
  expect(room.raw(['RESTORE', 'again', '0', room.dump('k')])).toBe('+OK\r\n')
  expect(room.say('TS.INFO again')).toContain(`+chunkCount :${chunks} `)
  expect(room.say('TS.RANGE again - + AGGREGATION count 2000000')).toBe('[[:0 +1399997]]')
})

it.each(['5', 'nan'])('twa does not decode a chunk for each empty bucket, between values of %s', value => {
  const room = new Room().given('TS.ADD k 0 5')
  room.raw(['TS.MADD', ...Array.from({ length: 500 }, (_, n) => ['k', `${2 * n + 2}`, value]).flat()])
  room.given('TS.ADD k 2000 5')
  const read = vi.spyOn(room.server.keyspace.values.series.chunk, 'read')
  for (const command of ['TS.RANGE', 'TS.REVRANGE'])
    expect(room.say(`${command} k - + AGGREGATION twa 1 EMPTY`).match(/\+5\]/g)).toHaveLength(2001)
  expect(read.mock.calls.length).toBeLessThan(20)
})
