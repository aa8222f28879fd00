// The lab's options, its tables, and what makes a run fail.
import { expect, test } from 'vitest'
import type { Result } from '../../lab/campaign.ts'
import type { Outcome } from '../../lab/experiment.ts'
import { type IncidentName, incidents } from '../../lab/incidents.ts'
import { parseOptions } from '../../lab/options.ts'
import { recoveryExcesses } from '../../lab/recovery/verdict.ts'
import { complaints, faultReport, passed } from '../../lab/report.ts'
import { type SystemName, systems } from '../../lab/systems.ts'

function result(system: SystemName, changes: Partial<Outcome> = {}): Result {
  const outageMs = { ioredis: 300, 'node-redis': 400, 'redis-py': 200 }
  const counts = { acknowledged: 1000, lost: 0, lostDirect: 0, duplicated: 0, twoPrimariesMs: 0 }
  return { system, directory: '', fault: 'kill', outageMs, directOutageMs: 100, ...counts, ...changes }
}

test.each([{ lost: 1 }, { lostDirect: 1 }, { twoPrimariesMs: 1 }])('%o fails only quorum writes', damage => {
  expect(passed([result('quorum'), result('quorum', damage)])).toBe(false)
  expect(passed([result('quorum'), result('async', damage), result('valkey', damage)])).toBe(true)
})

test('an appliance that does not recover fails the run if it is ours', () => {
  const stuck = (system: SystemName) =>
    passed([{ system, directory: '', fault: 'kill', error: 'no primary' }])
  expect([stuck('quorum'), stuck('async'), stuck('valkey')]).toEqual([false, false, true])
})

test('the tables have medians, worst cases and totals', () => {
  const slow = {
    outageMs: { ioredis: 1500, 'node-redis': 2500, 'redis-py': 1800 },
    lost: 7,
    twoPrimariesMs: 40,
  }
  const report = faultReport([result('async'), result('async', slow), result('async', { lost: 1 })])
  expect(report.replace(/ +/g, ' ').match(/^\| Holdfast.*/gm)).toEqual([
    '| Holdfast, async | kill | 3 | 200 / 1,500 | 300 / 1,500 | 400 / 2,500 | 200 / 1,800 | 100 / 100 |',
    '| Holdfast, async | kill | 3 | 3,000 | 8 | 0 | 0 | 40 |',
  ])
})

function incident(system: SystemName, fault: IncidentName, directOutageMs: number, changes = {}): Result {
  const impact = { failovers: 0, errors: 0, closed: 0, bounds: incidents[fault].bounds(1000), ...changes }
  return result(system, { fault, directOutageMs, impact })
}

test.each([
  ['hung-disk', 3000, { failovers: 1, closed: 1 }, undefined],
  ['hung-disk', 3001, {}, 'writes stopped for 3,001 ms (at most 3,000)'],
  ['slow-disks-700', 3800, { failovers: 1 }, undefined],
  [
    'slow-disks-300',
    2201,
    { failovers: 2 },
    'writes stopped for 2,201 ms (at most 2,200); 2 failovers (at most 1)',
  ],
  ['long-script', 20_000, {}, undefined],
  ['long-keys', 100, { failovers: 1 }, '1 failovers (at most 0)'],
  [
    'long-sort',
    100,
    { errors: 2, example: 'NOREPLICAS' },
    "2 errors and 0 closed connections, such as 'NOREPLICAS'",
  ],
  ['maxclients', 100, { defect: 'no replicas' }, 'no replicas'],
] as const)('%s with a pause of %i ms and %o is judged by its bounds', (fault, pauseMs, changes, wrong) => {
  const results = [incident('async', fault, pauseMs, changes), incident('valkey', fault, pauseMs, changes)]
  expect(complaints(results)).toEqual(wrong === undefined ? [] : [`Holdfast, async, ${fault}: ${wrong}`])
  expect(passed(results)).toBe(wrong === undefined)
})

test("a storm may take one and a half times Valkey's CPU time", () => {
  const storm = (system: SystemName, cpuMs: number) => incident(system, 'storm', 100, { cpuMs })
  const script = incident('valkey', 'long-script', 100, { cpuMs: 3000 })
  expect(passed([storm('quorum', 300), storm('valkey', 200)])).toBe(true)
  expect(passed([storm('quorum', 301), storm('valkey', 200), script])).toBe(false)
  expect(passed([storm('quorum', 301)])).toBe(true)
})

test('a system may have its own number of faults', () => {
  const { counts, downAfterMs } = parseOptions([
    '--systems=quorum:200 valkey',
    '--faults=25',
    '--down-after=',
  ])
  expect(Object.fromEntries(counts)).toEqual({ quorum: 200, valkey: 25 })
  expect(downAfterMs).toBe(1000)
})

test.each([
  ['--systems=redis', "SYSTEMS has no 'redis'. Choose from: quorum async valkey."],
  ['--systems=quorum:many', "SYSTEMS (quorum) needs a whole number from 0 to 100000, not 'many'."],
  ['--kinds=kill,flood', "KINDS has no 'flood'"],
  ['--deployment=ring', "DEPLOYMENT has no 'ring'. Choose from: sentinels cluster."],
  ['--jobs=0', 'JOBS needs a whole number from 1'],
])('%s is refused', (option, message) => {
  expect(() => parseOptions([option])).toThrow(message)
})

test.each([
  [{}, []],
  [{ fullSyncs: 2, lost: 100 }, ['100 acknowledged writes lost', '2 full syncs']],
  [{ threeCopiesMs: 1301 }, ['three copies after 1,301 ms (at most 1.3x the load of 1,000 ms)']],
  [{ stoppedMs: 301 }, ['writes stopped for 301 ms (at most 2x an empty failover of 150 ms)']],
  [{ stoppedMs: 1300, crash: 'all' }, []],
] as const)('a recovery with %o is judged by its load and an empty failover', (changes, wrong) => {
  const times = { loadMs: 1000, threeCopiesMs: 1300, firstWriteMs: 100, stoppedMs: 300 }
  const recovery = { crash: 'again', fullSyncs: 0, writesPerSecond: 10_000, ...times, ...changes } as const
  expect([...recoveryExcesses(systems.quorum, recovery, 150)]).toEqual(wrong)
  expect([...recoveryExcesses(systems.valkey, recovery, 150)]).toEqual([])
})
