// Routing on a node whose topology the test sets. test/differential/cluster-routing.test.ts has the peers' answers.
import { describe, expect, test } from 'vitest'
import { ClusterNode, NodeFlag } from '../../../server/cluster/cluster-node.ts'
import { clusterCommands } from '../../../server/commands/cluster/index.ts'
import { scriptingCommands } from '../../../server/commands/scripting/index.ts'
import { SLOT_COUNT } from '../../../shared/bytes/key-slot.ts'
import { spublish } from '../../../shared/commands/pubsub/spublish.ts'
import { ServerRoom } from '../commands/server-room.ts'

/** The slots of the keys `a`, `b` and `c`. We have the lower half. */
const [A, B, C] = [15495, 3300, 7365]

class Room extends ServerRoom {
  readonly topology = this.node.routing!.router.topology
  readonly other = Object.assign(new ClusterNode('f'.repeat(40), NodeFlag.primary), {
    ip: '10.0.0.2',
    tcpPort: 7002,
    tlsPort: 8002,
  })

  constructor(options: Record<string, string> = {}) {
    super({ 'cluster-enabled': 'yes', ...options }, [...clusterCommands, ...scriptingCommands, spublish])
    const { topology, other } = this
    for (let slot = 0; slot < SLOT_COUNT; slot++)
      topology.setOwner(slot, slot < 8192 ? topology.myself : other)
    topology.isUp = true
  }

  changed(): void {
    for (const tell of this.topology.onChange) tell()
    this.engine.endTurn()
  }

  /** MIGRATE is sending this key. */
  moving(key: string, on: boolean): void {
    this.server.migratingKeys[on ? 'add' : 'drop'](Buffer.from(key))
    this.engine.endTurn()
  }
}

const moved = (slot: number): string => `-MOVED ${slot} 10.0.0.2:7002`

test('every command has the argument that is called its only key', () => {
  const entries = [...new Room().engine.commands.entries()].filter(({ keys }) => keys.only > 0)
  expect(entries.map(({ name }) => name)).toEqual(expect.arrayContaining(['get', 'set', 'object|encoding']))
  expect(entries.filter(({ keys, arity }) => keys.only >= Math.abs(arity))).toEqual([])
})

test('a client of the TLS port is sent to the TLS port', () => {
  const room = new Room()
  room.server.store.put('tls-port', ['6379'])
  expect(room.say('GET a')).toBe(`-MOVED ${A} 10.0.0.2:8002`)
})

test('ASKING lasts while its request is blocked, and no longer', () => {
  const room = new Room()
  room.topology.setImporting(A, room.other)
  const client = room.connect()
  expect([room.say('ASKING', client), room.say('BLPOP a 0', client)]).toEqual(['+OK', ''])
  room.changed()
  expect(room.pipeline('ASKING', 'RPUSH a x')).toBe('+OK :1')
  expect(room.heard(client)).toContain('x')
  expect(room.say('GET a', client)).toBe(moved(A))
})

test('blocked clients of other slots go on waiting when one is lost, until the cluster is down', () => {
  const room = new Room()
  const [onB, onC] = [room.connect(), room.connect()]
  room.say('BLPOP b {b}2 0', onB)
  room.say('BLPOP c 0', onC)
  room.topology.setOwner(B, room.other)
  room.changed()
  expect([room.heard(onB), room.heard(onC)]).toEqual([`${moved(B)}\r\n`, ''])
  room.topology.isUp = false
  room.changed()
  expect(room.heard(onC)).toBe('-CLUSTERDOWN The cluster is down\r\n')
})

test('a replica serves the reads of its own shard after READONLY', () => {
  const room = new Room()
  room.topology.setOwner(
    B,
    Object.assign(new ClusterNode('e'.repeat(40), 1), { ip: '10.0.0.3', tcpPort: 7003 }),
  )
  room.topology.myself.primary = room.other
  room.setReplica(true)
  expect(room.pipeline('CLIENT CAPA redirect', 'GET a', 'SPUBLISH a x')).toBe(`+OK ${moved(A)} :0`)
  expect(room.pipeline('READONLY', 'GET a', 'SET a 1', 'GET b')).toBe(
    `+OK (nil) ${moved(A)} -MOVED ${B} 10.0.0.3:7003`,
  )
  expect(room.raw(['EVAL', "return redis.call('exists', KEYS[1])", '1', 'a'])).toBe(':0\r\n')
  expect(room.raw(['EVAL', '#!lua\nreturn 1', '1', 'a'])).toBe(`${moved(A)}\r\n`)
  expect(room.pipeline('READWRITE', 'GET a')).toBe(`+OK ${moved(A)}`)
})

describe('a key that MIGRATE is sending', () => {
  const SET = "return redis.call('set', ARGV[1], 1)"

  test('holds back the scripts of its slot only, and no other script writes it', () => {
    const room = new Room()
    const client = room.connect()
    room.moving('b', true)
    expect(room.raw(['EVAL', SET, '1', '{b}2', '{b}2'], client)).toBe('')
    expect(room.raw(['EVAL', SET, '1', 'c', 'c'])).toBe('+OK\r\n')
    expect(room.raw(['EVAL', SET, '1', 'c', 'b'])).toMatch(
      /^-TRYAGAIN Script attempted to access an undeclared/,
    )
    room.moving('b', false)
    expect(room.heard(client)).toBe('+OK\r\n')
  })

  test('is not written at the target before it has arrived, even if it expires meanwhile', () => {
    const room = new Room()
    const client = room.connect()
    room.say('SET b 1 PX 10')
    room.topology.setMigrating(B, room.other)
    room.moving('b', true)
    room.pass(20)
    expect(room.say('SET b 2', client)).toBe('')
    room.moving('b', false)
    expect(room.heard(client)).toBe(`-ASK ${B} 10.0.0.2:7002\r\n`)
  })
})

test('FLUSHSLOT deletes one slot, and is logged as UNLINK', () => {
  const room = new Room()
  room.pipeline('SET b 1 EX 100', 'SET c 1', 'WATCH b')
  room.logged()
  const events = room.listen()
  expect(room.say(`CLUSTER FLUSHSLOT ${B}`, room.connect())).toBe('+OK')
  expect([room.logged(), events()]).toEqual([['UNLINK b'], ['0 del b']])
  expect(room.pipeline('MULTI', 'EXEC', 'KEYS *')).toBe('+OK (nil) ["c"]')
})

test('SLOT-STATS counts requests for their slots, until the slot is lost', () => {
  const room = new Room({ 'cluster-slot-stats-enabled': 'net' })
  room.pipeline('SET b 1', 'GET b', 'GET c', 'PING')
  const stats = (slot: number) => room.say(`CLUSTER SLOT-STATS SLOTSRANGE ${slot} ${slot}`)
  expect(stats(B)).toBe(`[[:${B} ["key-count" :1 "network-bytes-in" :47 "network-bytes-out" :12]]]`)
  expect(room.say('CLUSTER SLOT-STATS ORDERBY network-bytes-in LIMIT 2').match(/\[:\d+/g)).toEqual([
    `[:${B}`,
    `[:${C}`,
  ])
  room.topology.setOwner(C, room.other)
  room.changed()
  expect(stats(C)).toBe('[]')
  room.topology.setOwner(C, room.topology.myself)
  expect(stats(C)).toContain('"network-bytes-in" :0')
})

describe('SLOT-STATS', () => {
  function measured() {
    const room = new Room({ 'cluster-slot-stats-enabled': 'net' })
    const traffic = (slot = B): number[] => {
      const figures = room.say(`CLUSTER SLOT-STATS SLOTSRANGE ${slot} ${slot}`).match(/\d+/g)!
      return figures.slice(2).map(Number)
    }
    return { room, traffic }
  }

  test('counts a blocked request once, when it is served or unblocked', () => {
    const { room, traffic } = measured()
    const client = room.connect()
    room.say('BLPOP b 0', client)
    expect(traffic()).toEqual([0, 0])
    room.say('RPUSH b x')
    expect(traffic()).toEqual([29 + 29, 4 + 18])
    room.say('BLPOP c 0', client)
    room.say(`CLIENT UNBLOCK ${client.id}`)
    expect(traffic(C)).toEqual([29, 5])
  })

  test('counts a transaction as a whole', () => {
    const { room, traffic } = measured()
    room.pipeline('MULTI', 'PING', 'SET b 1', 'EXEC')
    expect(traffic()).toEqual([15 + 14 + 27 + 14, 4 + 7 + 5])
  })

  test('counts a script for the slot to which it is bound, although it declares no key', () => {
    const { room, traffic } = measured()
    expect(room.raw(['EVAL', "return redis.call('incr','b')", '0'])).toBe(':1\r\n')
    expect(traffic()).toEqual([0, 0])
    room.raw(['EVAL', "#!lua\nreturn redis.call('incr','b')", '0'])
    expect(traffic()).toEqual([63, 4])
  })

  test('counts the whole of a reply that leaves in pieces', () => {
    const { room, traffic } = measured()
    room.say('RPUSH b x y z')
    room.engine.largeReplies.elements = 2
    room.say('LRANGE b 0 -1')
    while (room.engine.largeReplies.slice());
    expect(traffic()[1]).toBe(4 + 4 + 3 * 7)
  })
})

test('SCAN reaches every slot', () => {
  const room = new Room()
  for (let slot = 8192; slot < SLOT_COUNT; slot++) room.topology.setOwner(slot, room.topology.myself)
  for (let n = 0; n < 300; n++) room.say(`SET key${n} 1`)
  const seen: string[] = []
  let cursor = '0'
  do {
    const reply = room.say(`SCAN ${cursor}`)
    cursor = /\d+/.exec(reply)![0]
    seen.push(...(reply.match(/key\d+/g) ?? []))
  } while (cursor !== '0')
  expect([seen.length, new Set(seen).size]).toEqual([300, 300])
})
