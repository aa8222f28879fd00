// Below maxmemory, requests take the fast path, and still none is accepted when memory is full.
import { expect, test } from 'vitest'
import { flagBit } from '../../../shared/command/entry.ts'
import { ServerRoom } from '../commands/server-room.ts'

const MIB = 1 << 20

/** When this many MiB are left. */
function roomWith(mib: number): ServerRoom {
  const room = new ServerRoom()
  const { server } = room
  server.store.set([['maxmemory', String(server.usedMemory() + mib * MIB)]])
  room.makeRoom = () => server.usedMemory() <= server.settings.maxmemoryBytes
  return room
}

test.each([100, 1])('with %i MiB of room, only commands with gates of their own are checked', mib => {
  const { gates } = roomWith(mib)
  expect([gates.areOpen(flagBit.write), gates.areOpen(flagBit.protected)]).toEqual([true, false])
})

test('near the limit, the first request after a write that passes it makes room', () => {
  const room = roomWith(1)
  const asked: number[] = []
  room.makeRoom = () => asked.push(room.server.stats.commands) > 0
  room.pipeline('SET a 1', 'GET a', 'SETRANGE k 2097152 x', 'DEL k', 'GET a')
  expect(asked).toEqual([3])
})

test('a request that takes all memory is the last of its pipeline that may take any', () => {
  const room = roomWith(8)
  const error = "-OOM command not allowed when used memory > 'maxmemory'."
  expect(room.pipeline('SETRANGE k 9437184 x', 'SET a 1', 'GET a', 'DEL k', 'SET a 1', 'GET a')).toBe(
    [':9437185', error, '(nil)', ':1', '+OK', '"1"'].join(' '),
  )
  room.pass(1)
  expect(room.gates.areOpen(flagBit.write)).toBe(true)
})
