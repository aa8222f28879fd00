import { expect, test } from 'vitest'
import { Turns } from '../../../server/node/scheduler/turns.ts'
import type { Client } from '../../../shared/client/client.ts'
import { systemClock } from '../../../shared/io/system.ts'
import { SystemTimers } from '../../../shared/io/timers.ts'

const chunk = new Uint8Array(1)
const client = {} as Client

/** What the engine was told when the last turn ended this many microseconds ago. */
function turnsAfter(silence: number): { turns: Turns; told: string[] } {
  const told: string[] = []
  const engine = {
    timer: { silence },
    turn: () => told.push('turn'),
    receive: () => told.push('bytes'),
    endTurn: () => told.push('replies'),
  }
  return {
    turns: new Turns(
      engine as unknown as ConstructorParameters<typeof Turns>[0],
      systemClock,
      new SystemTimers(),
    ),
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
