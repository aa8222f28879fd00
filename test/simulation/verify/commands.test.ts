/* Writes that a replica with other encodings, or another clock, could not repeat from their requests. */
import { expect, test } from 'vitest'
import { Trio } from '../quorum/trio.ts'
import { verify } from './tool.ts'

const SCORED = 'ZADD z 1 a 2 b 3 0 4 1'

test.each([
  [`SADD s ${[...'abcdefghijklmnopqrstuvwxyz0123456789'].join(' ')}`, 'SORT s BY none:* ALPHA STORE k'],
  [SCORED, 'ZREMRANGEBYLEX z [0 [a'],
  [SCORED, 'ZRANGESTORE k z [0 [a BYLEX'],
  ['RESTORE-CHUNK holdfast:chunks:{a}:1 0 x', 'RESTORE-CHUNK k 0 x'],
])('after %s, %s has the same result on a replica', async (...lines) => {
  const trio = new Trio('', 1)
  trio.add('set-max-listpack-entries 0\nzset-max-listpack-entries 0').skewMs = 5000
  trio.world.run(500)
  for (const line of lines) expect(trio.ask(trio.servers[0], line)).toMatch(/^(\+OK|:[1-9])/)
  expect((await verify(trio.world, trio.servers)).result).toBe('equal')
})
