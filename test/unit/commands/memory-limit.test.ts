// Short requests that describe huge values (docs/memory.md, "Requests that expand").
import { describe, expect, it } from 'vitest'
import { arrayCommands } from '../../../server/commands/array/index.ts'
import { jsonCommands } from '../../../server/commands/json/index.ts'
import { OVER_MAXMEMORY } from '../../../server/commands/memory-limit.ts'
import { vectorSetCommands } from '../../../server/commands/vector-set/index.ts'
import { clientState } from '../../../shared/client/client.ts'
import { leaked } from '../keyspace/snapshot-scene.ts'
import { ServerRoom } from './server-room.ts'

const OOM = `-${OVER_MAXMEMORY}\r\n`
const LONG = 'x'.repeat(40_000)

function withRoomFor(bytes: number, policy = 'noeviction'): ServerRoom {
  const room = new ServerRoom({ 'maxmemory-policy': policy }, [
    ...arrayCommands,
    ...jsonCommands,
    ...vectorSetCommands,
  ])
  room.server.store.set([['maxmemory', String(room.server.countedMemory() + bytes)]])
  return room
}

/** Of the key k after a hundred such requests. */
function payloadOf(request: string): string {
  const room = withRoomFor(1e9)
  for (let n = 1; n <= 100; n++) room.say(request.replaceAll('#', String(n)).replace('LONG', LONG))
  const reply = room.raw(['DUMP', 'k'])
  return reply.slice(reply.indexOf('\n') + 1, -2)
}

function primaryOf(room: ServerRoom) {
  const primary = room.connect()
  primary.set(clientState.master)
  return primary
}

const VECTORS = 'VADD k VALUES 2 1 # e# M 4096 EF 1'

describe.each([
  VECTORS,
  'APPEND k LONG',
  'RPUSH k LONG',
  'SADD k #LONG',
  'HSET k # LONG',
  'ZADD k 1 #LONG',
  'XADD k # f LONG',
  'ARSET k # LONG',
])('RESTORE after %s', request => {
  const restore = ['RESTORE', 'k', '0', payloadOf(request), 'REPLACE']

  it.each(['noeviction', 'allkeys-lru'])('is refused under %s, and leaves no trace', policy => {
    const room = withRoomFor(500_000, policy)
    room.say('SET k old')
    expect(room.raw(restore)).toBe(OOM)
    expect([room.say('GET k'), room.logged()]).toEqual(['"old"', ['SET k old']])
    expect(leaked(room.server.keyspace)).toBe(0)
  })

  it('is taken from a primary, and in the place of a value as large', () => {
    const room = withRoomFor(500_000)
    room.raw(restore, primaryOf(room))
    expect(room.say('EXISTS k')).toBe(':1')
    room.server.store.set([['maxmemory', String(room.server.countedMemory() + 1000)]])
    expect(room.raw(restore)).toBe('+OK\r\n')
  })
})

it('a transaction cannot count on the same eviction again and again', () => {
  const room = withRoomFor(10_000_000, 'allkeys-lru')
  const payload = payloadOf(VECTORS)
  room.say('MULTI')
  for (let n = 0; n < 5; n++) room.raw(['RESTORE', `k${n}`, '0', payload])
  expect(room.say('EXEC')).toMatch(/^\[(\+OK ){2,3}-OOM [^+]*$/)
})

it('chunks do not expand before RESTORE-FINISH, which is held to the same limit', () => {
  const room = withRoomFor(500_000)
  const { keyspace } = room.server
  room.raw(['RESTORE-CHUNK', 'list', '0', payloadOf(VECTORS)], primaryOf(room))
  while (keyspace.reclaim());
  expect(keyspace.arena.used).toBeLessThan(500_000)
  expect(room.raw(['RESTORE-FINISH', 'list', 'k'])).toBe(OOM)
  room.say('RESTORE-FINISH list k', primaryOf(room))
  expect(room.say('VCARD k')).toBe(':100')
  expect(leaked(keyspace)).toBe(0)
})

it.each([
  ['JSON.SET', `doc $[*] "${LONG}"`],
  ['JSON.MSET', `doc $[*] "${LONG}"`],
  ['JSON.MERGE', `doc $[*] "${LONG}"`],
  ['JSON.ARRAPPEND', `doc $[*] "${LONG}"`],
  ['JSON.STRAPPEND', `doc $[*][0] "${LONG}"`],
  ['VADD', `k REDUCE 1000 VALUES 1000 ${'1 '.repeat(1000)}e`],
])('%s may not multiply its arguments beyond maxmemory', (command, rest) => {
  const room = withRoomFor(500_000)
  room.say(`JSON.SET doc $ ${JSON.stringify(new Array(100).fill(['']))}`)
  const { arena } = room.server.keyspace
  const { used } = arena
  expect([room.raw([command, ...rest.split(' ')]), arena.used]).toEqual([OOM, used])
  room.say(`${command} ${rest}`, primaryOf(room))
  expect(arena.used).toBeGreaterThan(4_000_000)
})
