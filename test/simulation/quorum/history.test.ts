/* The checkers of quorum runs: on histories that are written here, and on servers that promise less. */
import { expect, test } from 'vitest'
import { type AcceptedLoss, checkLists } from '../checkers/lists.ts'
import type { Append, Operation, Read } from '../checkers/operation.ts'
import { checkWriters } from '../checkers/writers.ts'
import { runPlan } from '../scenarios/run-plan.ts'
import { asynchronous, quorumPlanOf } from './plan.ts'

/** Each request takes one ms. */
function request(at: number) {
  return { client: 'a', server: 'A', list: 'x', invokedAt: at, completedAt: at + 1, promised: true }
}

/** The elements are the digits, and each expects to be at the place that it names. */
function append(at: number, element: string, more: Partial<Append> = {}): Append {
  const length = Number(element)
  return { ...request(at), kind: 'append', element, outcome: 'acknowledged', length, term: '1', ...more }
}

function read(at: number, elements: string, more: Partial<Read> = {}): Read {
  return { ...request(at), kind: 'read', elements: [...elements], fromPrimary: true, ...more }
}

function rulesOf(history: Operation[], final: string, loss: AcceptedLoss | null = null): string {
  const violations = checkLists(history, new Map([['x', [...final]]]), loss)
  return violations.map(({ rule }) => rule).join(' ')
}

const UNKNOWN = { outcome: 'unknown' } as const
const REFUSED = { outcome: 'refused' } as const
const REPLICA = { fromPrimary: false }
const UNPROMISED = { promised: false }

test.each<[what: string, rules: string, final: string, history: Operation[]]>([
  ['appends and reads in turn', '', '12', [append(0, '1'), read(2, '1'), append(4, '2'), read(6, '12')]],
  ['unknown outcomes, either way', '', '2', [append(0, '1', UNKNOWN), append(2, '2', UNKNOWN), read(4, '')]],
  ['a refused append that is absent', '', '', [append(0, '1', REFUSED)]],
  ['a read that overlaps an append', '', '1', [append(0, '1'), read(0.5, ''), read(1, '')]],
  ['a replica that is behind', '', '1', [append(0, '1'), read(2, '', REPLICA)]],
  ['a loss without a promise', '', '', [append(0, '1', UNPROMISED), read(2, '1', UNPROMISED), read(4, '')]],
  ['an acknowledged append that is absent', 'lost', '1', [append(0, '1'), append(2, '2')]],
  ['a list that is not there', 'lost', '', [append(0, '1', { list: 'y' })]],
  ['a read of what is absent', 'lost dirty', '', [append(0, '1', UNKNOWN), read(2, '1')]],
  ['the same from a replica', 'lost dirty', '', [append(0, '1', UNPROMISED), read(2, '1', REPLICA)]],
  ['a read in another order', 'dirty', '12', [append(0, '1'), append(0, '2'), read(2, '21', REPLICA)]],
  ['a read with a gap', 'dirty', '12', [append(0, '1', UNKNOWN), append(0, '2'), read(2, '2')]],
  ['an acknowledgement of another length', 'dirty', '21', [append(0, '1'), append(0, '2', UNKNOWN)]],
  ['an element that is there twice', 'duplicated', '11', [append(0, '1', UNPROMISED)]],
  ['a refused append that is there', 'refused', '1', [append(0, '1', REFUSED)]],
  ['an element from nowhere', 'invented', '1', []],
  ['a read that misses an acknowledged append', 'stale', '1', [read(2, ''), append(0, '1')]],
  [
    'one that misses what was read',
    'stale',
    '1',
    [append(0, '1', UNKNOWN), read(2, '1', REPLICA), read(4, '')],
  ],
])('%s: "%s"', (_, rules, final, history) => {
  expect(rulesOf(history, final)).toBe(rules)
})

test('an accepted loss excuses its own elements, and nothing else', () => {
  const loss = { from: 10, until: 20, elements: new Set('1') }
  const earlier = [append(0, '1'), read(2, '1'), read(12, '1', REPLICA), read(15, ''), read(22, '')]
  expect(rulesOf(earlier, '')).toBe('lost dirty dirty stale stale')
  expect(rulesOf(earlier, '', loss)).toBe('')
  expect(rulesOf([...earlier, append(4, '2')], '', loss)).toContain('lost')
  expect(rulesOf([...earlier, append(12, '2')], '', loss)).toContain('lost')
  expect(rulesOf([...earlier, read(24, '1', REPLICA)], '', loss)).toBe('lost dirty')
  expect(rulesOf([...earlier, append(24, '2')], '', loss)).toBe('lost')
  expect(rulesOf([...earlier, read(4, '')], '', loss)).toBe('stale')
  expect(rulesOf([append(0, '1', REFUSED)], '11', loss)).toBe('refused duplicated')
})

const B = { server: 'B' }

test.each<[what: string, found: number, history: Operation[]]>([
  ['one after the other', 0, [append(0, '1'), append(2, '2'), append(4, '3', B), append(6, '4', B)]],
  [
    'a reply that was long on its way',
    0,
    [append(0, '1'), append(2, '2', { completedAt: 9 }), append(4, '3', B)],
  ],
  ['the first again, in a new term', 0, [append(0, '1'), append(2, '2', B), append(4, '3', { term: '2' })]],
  ['the first again, without an answer', 0, [append(0, '1'), append(2, '2', B), append(4, '3', UNKNOWN)]],
  ['the first again, without a promise', 0, [append(0, '1'), append(2, '2', B), append(4, '3', UNPROMISED)]],
  ['the first again, in the same term', 1, [append(0, '1'), append(2, '2', B), append(4, '3')]],
])('two writers, %s: %i', (_, found, history) => {
  expect(checkWriters(history).length).toBe(found)
})

test('asynchronous replication yields lost, dirty and stale results, and two writers', async () => {
  const broken = new Set<string>()
  for (let seed = 1; seed <= 200 && broken.size < 4; seed++) {
    for (const rule of (await runPlan(asynchronous(quorumPlanOf(seed)))).broken) broken.add(rule)
  }
  expect([...broken].sort()).toEqual(['dirty', 'lost', 'stale', 'writers'])
})

test('a hook gets the node of each process before it starts, and what it breaks is found', async () => {
  const plan = { ...quorumPlanOf(1), faults: [{ atMs: 300, kind: 'save', ms: 5, dice: 0 } as const] }
  expect((await runPlan(plan)).violation).toBe(null)
  const { broken } = await runPlan(plan, {
    created({ engine, replication, server }, machine) {
      expect(machine.isReady).toBe(false)
      const runAll = engine.runAll.bind(engine)
      engine.runAll = (client, queue) => {
        runAll(client, queue)
        if (replication.isReplica()) return
        server.reply.mute()
        runAll(client, queue)
        server.reply.unmute()
      }
    },
  })
  expect(broken).toContain('duplicated')
})
