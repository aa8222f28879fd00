/* Plans with which the simulation has found a fault, as `make sim` printed them after shrinking. */
import { expect, test } from 'vitest'
import type { Plan } from './scenarios/plan.ts'
import { runPlan } from './scenarios/run.ts'
import { report } from './scenarios/shrink.ts'

/** What must hold; a line of the trace that shows that the run still gets there; the plan. */
const FINDS: [what: string, sign: string, plan: Plan][] = [
  [
    'a primary at the address of a replica with priority 0 can be chosen',
    '+selected-slave slave 10.0.1.3',
    {
      seed: 585,
      setup: { servers: 3, sentinels: 3, downAfterMs: 2000, directives: [], lastNeverPromoted: true },
      faults: [
        { atMs: 143, kind: 'swapped addresses', ms: 5, dice: 1325 },
        { atMs: 3473, kind: 'swapped addresses', ms: 800, dice: 8173 },
      ],
    },
  ],
  [
    'a primary that has come back as a replica gets its role again if no replica has the data',
    '+reinstate-master',
    {
      seed: 331,
      setup: {
        servers: 2,
        sentinels: 3,
        downAfterMs: 1000,
        directives: ['appendonly yes'],
        lastNeverPromoted: false,
      },
      faults: [
        { atMs: 4846, kind: 'swapped addresses', ms: 300, dice: 3831 },
        { atMs: 5627, kind: 'empty disk', ms: 3000, dice: 7147 },
      ],
    },
  ],
  [
    'an append only file that ends in zeros after a loss of power is loaded',
    '10.0.1.1 !!! Truncating the AOF',
    {
      seed: 433,
      setup: {
        servers: 2,
        sentinels: 3,
        downAfterMs: 1000,
        directives: ['appendonly yes'],
        lastNeverPromoted: false,
      },
      faults: [
        { atMs: 952, kind: 'failing fsync', ms: 3000, dice: 6085 },
        { atMs: 4064, kind: 'power loss', ms: 5, dice: 9977 },
      ],
    },
  ],
]

test.each(FINDS)('%s', (_, sign, plan) => {
  const outcome = runPlan(plan)
  expect(outcome.violation, report(plan, outcome)).toBe(null)
  expect(outcome.trace.join('\n')).toContain(sign)
})
