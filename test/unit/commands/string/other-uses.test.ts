// HyperLogLogs and bit fields find and check their strings, wherever these lie in the arena.
import { expect, it } from 'vitest'
import { bitmapCommands } from '../../../../server/commands/bitmap/index.ts'
import { hyperloglogCommands } from '../../../../server/commands/hyperloglog/index.ts'
import { ServerRoom } from '../server-room.ts'

it.each([
  'PFADD k0 a b c',
  'PFCOUNT k0',
  'PFCOUNT k0 k1',
  'PFMERGE k0',
  'PFMERGE new k0',
  'PFDEBUG TODENSE k0',
])('%s refuses a string of zeros, and changes no key', request => {
  const room = new ServerRoom({}, hyperloglogCommands)
  const keys = Array.from({ length: 100 }, (_, n) => `k${n}`)
  for (const key of keys) room.raw(['SET', key, '\0'.repeat(200)])
  const before = room.raw(['MGET', ...keys])
  expect(room.say(request)).toBe('-WRONGTYPE Key is not a valid HyperLogLog string value.')
  expect(room.raw(['MGET', ...keys])).toBe(before)
})

it('a BITFIELD that fails is logged only if it makes the string longer', () => {
  const room = new ServerRoom({}, bitmapCommands)
  const request = 'BITFIELD k OVERFLOW FAIL SET u2 80 9'
  room.pipeline(request, request)
  expect(room.logged()).toEqual([request])
})
