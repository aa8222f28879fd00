/** The rules of "why is it slow", and the accounts of failovers. */
import { expect, test } from 'vitest'
import { FailoverLog } from '../../../server/replication/failover-log.ts'
import { diagnose } from '../../../shared/health/diagnosis.ts'
import type { Examination } from '../../../shared/health/examination.ts'
import type { Fields } from '../../../shared/health/fields.ts'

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
const slow = (at: number) => [{ at, usec: 5e6, words: ['eval'], client: '' }]
const hot = [{ key: 'k', timeShare: 0.9, trafficShare: 0.9 }]

test.each([
  ['', server({ used_memory: '700' }, { hot, slow: slow(NOW - 3_600_000) })],
  ['', server({ used_memory: '990', maxmemory_policy: 'allkeys-lru' })],
  ['warning memory', server({ used_memory: '900' })],
  ['warning evictions', server({ evicted_keys: '5' })],
  ['warning cpu, warning hot-key', server({ used_cpu_user_main_thread: '0.9' }, { hot })],
  ['warning disk-wait, note hit-rate', server({ keyspace_misses: '10000', health_disk_wait_ms: '700' })],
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
  log.heartbeat()
  time.steadyNow = 6000
  log.linkLost('o:1', 1000, false)
  log.promoted(true)
  time.steadyNow = 6200
  log.gotLease()
  expect(log.accounts).toMatchObject([{ cause: 'silent', since: 5000, until: 6200, isBound: false }])
})
