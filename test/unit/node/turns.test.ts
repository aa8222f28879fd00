import { expect, test } from 'vitest'
import { Turns } from '../../../server/scheduler/turns.ts'
import type { Client } from '../../../shared/client/client.ts'
import { systemClock } from '../../../shared/io/system.ts'
import { SystemTimers } from '../../../shared/io/timers.ts'

const chunk = new Uint8Array(1)
const client = {} as Client

/** What the engine was told when the last turn ended this many microseconds ago. */
function turnsAfter(silence: number, clock = systemClock): { turns: Turns; told: string[] } {
  const told: string[] = []
  const engine = {
    timer: { silence },
    turn: () => told.push('turn'),
    receive: () => told.push('bytes'),
    postponed: { stopReading: () => told.push('stop') },
    endTurn: () => told.push('replies'),
  }
  return {
    turns: new Turns(engine as unknown as ConstructorParameters<typeof Turns>[0], clock, new SystemTimers()),
    told,
  }
}

test('replies to several connections leave together when all were read', async () => {
  const { turns, told } = turnsAfter(5)
  turns.receive(client, chunk, 1)
  turns.receive(client, chunk, 1)
  expect(told).toEqual(['turn', 'bytes', 'bytes'])
  await new Promise(setImmediate)
  expect(told).toEqual(['turn', 'bytes', 'bytes', 'replies'])
})

test('after a silence the reply leaves at once', () => {
  const { turns, told } = turnsAfter(1000)
  turns.receive(client, chunk, 1)
  expect(told).toEqual(['turn', 'bytes', 'replies'])
})

test.each([5, 1000])('bulk reads get 10 ms of a round, after a silence of %i us', async silence => {
  let now = 0
  const { turns, told } = turnsAfter(silence, { ...systemClock, monotonicUs: () => now })
  const bulk = new Uint8Array(65_536)
  const isStoppedAt = (us: number, n: number) => {
    now = us
    turns.receive(client, bulk, n)
    return told.splice(0).includes('stop')
  }
  const reads = [isStoppedAt(0, 65_536), isStoppedAt(9000, 65_536), isStoppedAt(11_000, 100)]
  expect([...reads, isStoppedAt(12_000, 65_536)]).toEqual([false, false, false, true])
  // A turn follows, at whose end the socket is read again.
  await new Promise(setImmediate)
  expect(told).toContain('replies')
  expect(isStoppedAt(13_000, 65_536)).toBe(false)
})
