/* The core alone, with saves that end long after they have begun. */
import { expect, onTestFinished, test, vi } from 'vitest'
import { Context } from '../../../server/quorum/core/context.ts'
import { Election } from '../../../server/quorum/core/election.ts'
import { withRepeats } from '../../support/suite.ts'
import { Cores } from './cores.ts'

const SEEDS = Array.from({ length: 60 }, (_, i) => i + 1)

/** Returns the number of leaders. */
function run(seed: number): number {
  const cores = new Cores(seed)
  const { random, servers } = cores
  for (let i = 0; i < 60; i++) {
    cores.disturb()
    cores.run(random.pick([0, 10, 100, 400]))
  }
  cores.heal()
  const written = cores.nextEntry
  for (let i = 0; i < 10; i++) {
    if (cores.leaseHolders.length === 0) cores.nominate(servers[i % servers.length])
    cores.run(300)
  }
  expect(cores.committed.at(-1), `seed ${seed} commits again`).toBeGreaterThan(written)
  return cores.epochs.size
}

withRepeats(
  test,
  [[1, 20]],
  [[21, 60]],
)('an epoch has one leader, and nothing that is committed is lost (seeds %i to %i)', (first, last) => {
  const seeds = SEEDS.slice(first - 1, last)
  let leaders = 0
  for (const seed of seeds) expect(() => (leaders += run(seed)), `seed ${seed}`).not.toThrow()
  expect(leaders).toBeGreaterThan(3 * seeds.length)
})

function notWaiting(event) {
  this.emit({ type: 'next', event })
}

test.each([
  ['an answer does not wait for the save', Context, 'whenSaved', notWaiting, /saved before/],
  ['a candidate keeps its own data', Election, 'hasDataOf', () => true, /all that is committed/],
  ['a candidate does not wait for the old lease', Election, 'leaseIsOver', () => true, /has the lease/],
])('the checks notice if %s', (_, { prototype }, method, replacement, finding) => {
  const spy = vi.spyOn(prototype, method).mockImplementation(replacement)
  onTestFinished(() => spy.mockRestore())
  expect(() => SEEDS.forEach(run)).toThrow(finding)
})
