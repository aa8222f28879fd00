/** The rules of "why is it slow", and the accounts of failovers. */
import { expect, test } from 'vitest'
import { FailoverLog } from '../../../server/replication/failover-log.ts'
import { diagnose } from '../../../shared/health/diagnosis.ts'
import type { Examination } from '../../../shared/health/examination.ts'
import type { Fields } from '../../../shared/health/fields.ts'
import { hotKeysOf } from '../../../shared/health/hot-keys.ts'
import { problem } from '../../../shared/health/verdict.ts'
import type { JournalEntry } from '../../../shared/journal/entry.ts'

const NOW = 1e12
const before = {
  role: 'master',
  health_status: 'healthy',
  maxmemory: '1000',
  maxmemory_policy: 'noeviction',
  server_time_usec: '0',
  evicted_keys: '0',
  used_cpu_sys_main_thread: '0',
  used_cpu_user_main_thread: '0',
}

function server(fields: Fields, more: Partial<Examination> = {}): Examination {
  const info = { ...before, server_time_usec: '1000000', ...fields }
  return { where: 'a:1', before, info, slow: [], hot: [], scan: null, gaps: [], ...more }
}

const of = (...servers: Examination[]) => diagnose({ servers, silent: [], showsData: true }, NOW)
const slow = (at: number, ownUsec = 5e6, length = 1) =>
  Array.from({ length }, () => ({ at, usec: 5e6, ownUsec, words: ['eval'], client: '' }))
const load = { user: 'app', client: '10.0.0.5', time: 0.6, calls: 900, bytesIn: 1, bytesOut: 1 }
const hot = [{ key: 'k', callShare: 0.9, timeShare: 0.9, trafficShare: 0.9 }]

test.each([
  ['', server({ used_memory: '700' }, { hot, slow: slow(NOW - 3_600_000) })],
  ['', server({ used_memory: '990', maxmemory_policy: 'allkeys-lru' })],
  ['', server({}, { loads: [{ ...load, time: 0.2 }] })],
  ['warning noisy-client', server({}, { loads: [load] })],
  ['', server({ keyspace_misses: '10000' })],
  ['', server({ evicted_keys: '5', keyspace_hits: '95', keyspace_misses: '5' })],
  ['', server({}, { slow: slow(NOW, 3000, 100) })],
  ['', server({ cmdstat_eval: 'calls=100000,usec=1' }, { slow: slow(NOW, 30_000, 9) })],
  ['note slow-command', server({ cmdstat_eval: 'calls=20,usec=1' }, { slow: slow(NOW, 30_000, 9) })],
  ['warning slow-command', server({}, { slow: slow(NOW, 200_000) })],
  ['note evictions', server({ evicted_keys: '5', deployment_cache: '1' })],
  ['warning evictions', server({ evicted_keys: '5' })],
  ['warning cpu, warning hot-key', server({ used_cpu_user_main_thread: '0.9' }, { hot })],
  [
    'warning disk-wait, warning evictions, note hit-rate',
    server({ evicted_keys: '1', keyspace_misses: '10000', health_disk_wait_ms: '700' }),
  ],
  [
    'warning disk-slow',
    server({ health_condition0: 'code=disk-slow,severity=warning,detail=slow', health_disk_wait_ms: '700' }),
  ],
  [
    'critical slow-command, warning disk-slow',
    server({ health_condition0: 'code=disk-slow,severity=warning,detail=slow' }, { slow: slow(NOW) }),
  ],
])('finds "%s"', (expected, examined) => {
  const { findings } = of(examined)
  expect(findings.map(({ severity, code }) => `${severity} ${code}`).join(', ')).toBe(expected)
  for (const { facts, remedy } of findings) expect(facts).not.toContain(remedy)
})

test('a busy primary is critical, and makes the answer partial', () => {
  const servers = [server({ role: 'slave', master_host: 'p', master_port: '1' })]
  const silent = [{ where: 'p:1', reason: 'BUSY running a script' }]
  expect(diagnose({ servers, silent, showsData: true }, NOW)).toMatchObject({
    findings: [{ severity: 'critical', code: 'busy', remedy: expect.stringContaining('p:1 script kill') }],
    gaps: ['p:1: no figures at all.'],
  })
})

test('an early warning does not hide that its server could not be examined', () => {
  const silent = [{ where: 'r:1', reason: 'BUSY running a script' }]
  const told = [problem('cpu-starved', 'r:1', ''), problem('disk-low', 'r:1', '')]
  const { findings } = diagnose({ servers: [], silent, showsData: true }, NOW, told)
  expect(findings.map(({ code }) => code)).toContain('busy')
})

test('a starved host is named once', () => {
  const notes = ['a:1', 'a:2', 'b:1'].map(where => problem('cpu-starved', where, where))
  const { findings } = diagnose({ servers: [], silent: [], showsData: true }, NOW, notes)
  expect(findings.map(({ facts }) => facts)).toEqual(['a:1', 'b:1'])
})

test('a dead server is told once, in the words of the verdict', () => {
  const silent = [{ where: 'r:1', reason: 'refused' }]
  const down = problem('replica-down', 'r:1', 'It is down.', { remedy: 'Start it.' })
  expect(diagnose({ servers: [], silent, showsData: true }, NOW, [down]).findings).toMatchObject([
    { code: 'replica-down', facts: 'It is down.', remedy: 'Start it.' },
  ])
})

test.each([
  ['two equal keys', [520, 480], 1000, 0],
  ['three equal keys and a stray one', [340, 330, 329, 1], 1000, 0],
  ['many equal keys', [13, 12, 12, 11], 1000, 0],
  ['a long tail', [130, 65, 43, 32], 1000, 0],
  ['a few requests', [5, 1], 6, 0],
  ['the only key', [1000], 1000, 1],
  ['one of many', [250, 9, 8], 1000, 1],
  ['one of three', [800, 100, 100], 1000, 1],
  ['two of many', [300, 290, 5], 1000, 2],
])('hot keys among %s', (_, counts, total, expected) => {
  const session = Object.entries({
    'sample-ratio': 3,
    'total-calls': total,
    'by-calls': counts.flatMap((n, at) => [`k${at}`, n]),
    'by-cpu-time-us': ['met a pause', 9000, 'k0', 500],
    'by-net-bytes': ['has a large value', 1e6, 'k0', 9000],
  })
  expect(hotKeysOf(new Map(session)).map(({ key }) => key)).toEqual(['k0', 'k1'].slice(0, expected))
})

test('a failover is told once, by the server that knows most', () => {
  const replica = server({ failover0: 'id=x,from=o:1,to=n:1,witness=replica,cause=silent,stopped_ms=90' })
  const heir = server(
    { failover0: 'id=x,from=o:1,to=,witness=new,cause=handover,stopped_ms=20' },
    { where: 'n:1' },
  )
  expect(of(replica, heir).failovers).toMatchObject([{ to: 'n:1', cause: 'handover', stoppedMs: 20 }])
  expect(of(replica).failovers).toMatchObject([{ cause: 'unknown', precision: 'up to about' }])
})

test('an outage lasts from the last heartbeat to the lease; a reconnection or an undone handover is none', () => {
  const time = { now: NOW, steadyNow: 5000 }
  const log = new FailoverLog(time, { id: 'x' })
  log.planned()
  log.demoted()
  log.promoted(false)
  log.linkLost('o:1', 1000, true)
  log.linked('o:1', true)
  log.heartbeat(0)
  time.steadyNow = 6000
  log.linkLost('o:1', 1000, false)
  log.promoted(true)
  time.steadyNow = 6200
  log.gotLease()
  expect(log.accounts).toMatchObject([{ cause: 'silent', since: 5000, until: 6200, isBound: false }])
})

/** A replica that has heard its leader and applied writes up to 5 s. */
function follower() {
  const time = { now: NOW, steadyNow: 0 }
  const log = new FailoverLog(time, { id: 'x' })
  for (; time.steadyNow < 5000; log.heartbeat(0)) log.count((time.steadyNow += 100))
  return { time, log }
}

test.each([
  ['is heard once more after its thaw', [15_000, 15_100], 0, 5000],
  ['ends while this replica is frozen', [], 0, 5000],
  ['is heard, but confirms nothing', Array.from({ length: 20 }, (_, n) => 5500 + 500 * n), 2000, 5000],
  ['has served for a while again', Array.from({ length: 6 }, (_, n) => 12_500 + 500 * n), 0, 15_200],
])('the beginning of an outage whose primary %s', (_, beats, stalledMs, since) => {
  const { time, log } = follower()
  for (time.steadyNow of beats) log.heartbeat(stalledMs)
  time.steadyNow = 15_200
  log.linkLost('o:1', 15_200, true)
  log.promoted(false)
  expect(log.accounts).toMatchObject([{ since, isPartial: false }])
})

test.each([
  [5000, 5700, 400],
  [5000, 12_000, undefined],
  [5900, 6600, undefined],
])('a loss at %i and the next write at %i: clients were %s ms late', (lostAt, writeAt, lateMs) => {
  const { time, log } = follower()
  time.steadyNow = lostAt
  log.linkLost('o:1', lostAt, true)
  time.steadyNow += 200
  log.promoted(false)
  while ((time.steadyNow += 100) < writeAt) log.serves()
  log.count(-1)
  expect(log.accounts[0]!.lateMs).toBe(lateMs)
})

test.each([
  ['stopped_ms=10000', 'stopped_ms=300', 300],
  ['stopped_ms=300', 'stopped_ms=10000', 300],
  ['stopped_ms=10000', 'stopped_ms=300,partial=1', 10_000],
  ['stopped_ms=300,partial=1', 'stopped_ms=10000', 10_000],
  ['stopped_ms=300,late_ms=400', 'stopped_ms=350', 700],
])('the new primary tells %s, a replica %s: %i ms', (ofHeir, ofReplica, stoppedMs) => {
  const tells = (text: string) => server({ failover0: `id=x,from=o:1,cause=silent,${text}` })
  const { failovers } = of(tells(`witness=new,${ofHeir}`), tells(`witness=replica,${ofReplica}`))
  expect(failovers).toMatchObject([{ stoppedMs }])
})

test('the failovers of the last hour are one finding, about the longest', () => {
  const account = (ms: number) => `id=${ms},time_ms=${NOW},from=o:1,witness=new,cause=closed,stopped_ms=${ms}`
  const { findings } = of(server({ failover0: account(9000), failover1: account(200) }))
  expect(findings).toMatchObject([{ facts: expect.stringMatching(/about 9.0 s.* longest of 2 failovers/) }])
})

test('flushes that have deleted keys are one finding, for an hour or until a restore', () => {
  const undo = 'holdfast restore --before-flush --at T --merge'
  const entry = (kind: string, severity: string, at = NOW) =>
    ({ kind, severity, at: new Date(at).toISOString(), text: 'Deleted.', undo }) as JournalEntry
  const remedies = (...journal: JournalEntry[]) =>
    diagnose({ servers: [], silent: [], showsData: false }, NOW, [], journal).findings.map(
      each => each.remedy,
    )
  const flush = entry('flush', 'warning')
  expect(remedies(flush, entry('restore', 'warning'))).toEqual([expect.stringContaining(undo)])
  expect(remedies(flush, flush)).toEqual([expect.stringContaining('--before-flush --merge')])
  expect(remedies(flush, entry('restore', 'info'))).toEqual([])
  expect(remedies(entry('flush', 'warning', NOW - 3_600_000), entry('flush', 'info'))).toEqual([])
})
