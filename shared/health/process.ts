/**
 * The conditions of one process as another reads them: from its INFO, or from the way in which it has failed
 * to answer. Redis and Valkey report none, so theirs are derived from their other fields.
 */
import { lowerCase } from '../bytes/ascii.ts'
import { numbered } from '../replication/numbered-fields.ts'
import { backupFindings } from './backups.ts'
import { certificateFindings, EXPIRED } from './certificates.ts'
import { type Finding, severityOf } from './checkup.ts'
import { CONDITIONS, type Code, rowOf } from './conditions.ts'
import { type Fields, linesOf, parseParts } from './fields.ts'
import type { Heard } from './observation.ts'
import { type Problem, type Problems, problem, remedyOf, stopsWrites } from './verdict.ts'
import { size } from './words.ts'

/** An observer has more to say about these, because it has asked the other processes too. */
const SEEN_BETTER: ReadonlySet<string> = new Set<Code>([
  'cluster-down',
  'no-slots',
  'open-slots',
  'replica-diverged',
  'syncing',
  'link-down',
  'sync-refused',
  'not-founded',
  'outsider',
  'possible-loss',
  'outside-sync-set',
  'no-leader',
  'sync-set-forming',
  'not-intact',
  'member-missing',
  'sync-set-pending',
  'sync-set-trouble',
  'unmonitored',
  'no-quorum',
  'tilt',
])

/** A process that fails a question in one of these ways runs, and has its data. */
const FAILURES: readonly [RegExp, Code][] = [
  [EXPIRED, 'certificate-expired'],
  [/max number of clients/, 'max-clients'],
  [/\bBUSY /, 'busy'],
]

function conditionBehind({ message }: Error): Code | undefined {
  return FAILURES.find(([pattern]) => pattern.test(message))?.[1]
}

/** Whether the process that has failed a question in this way runs, whatever the others say of it. */
export function runsUnseen(failure: Error): boolean {
  return 'isRefusal' in failure || conditionBehind(failure) !== undefined
}

export function reports(info: Fields, code: Code): boolean {
  return reportedIn(info).some(each => each.code === code)
}

function reportedIn(info: Fields): Fields[] {
  return numbered(info, 'health_condition', 'health_note').map(parseParts)
}

/** @param isPrimary whether clients write to it */
export function* ofProcess({ where, answer: info }: Heard<Fields>, isPrimary: boolean): Problems {
  if (info instanceof Error) return
  if (info.health_status === undefined) {
    for (const finding of derivedFrom(info)) yield told(where, finding, isPrimary)
    return
  }
  for (const each of reported(where, info, isPrimary)) if (!SEEN_BETTER.has(each.code)) yield each
}

/** `found`, and why the primary says that it takes no writes, if the observer has seen no reason for that. */
export function withStops({ where, answer }: Heard<Fields>, found: readonly Problem[]): Problem[] {
  if (found.some(stopsWrites)) return [...found]
  if (found.some(({ code, address }) => code === 'certificate-expired' && address === where))
    return [
      ...found,
      problem('writes-refused', where, `Clients cannot connect to the primary ${where}.`, { remedy: '' }),
    ]
  if (answer instanceof Error) return [...found]
  // That is told once for the whole cluster.
  return [
    ...Array.from(reported(where, answer, true)).filter(
      each => stopsWrites(each) && each.code !== 'cluster-down',
    ),
    ...found,
  ]
}

function* reported(where: string, info: Fields, isPrimary: boolean): Problems {
  for (const { code = '', severity, detail: own = '', writes } of reportedIn(info)) {
    const detail = code === 'data-differs' && info.differing_keys ? `${own}: ${info.differing_keys}` : own
    const isMinor = severity !== 'critical'
    if (rowOf(code) !== undefined)
      yield told(where, { code: code as Code, detail, isMinor, sparesWrites: writes === 'ok' }, isPrimary)
    else
      yield {
        severity: severity === 'note' ? severity : isMinor ? 'warning' : 'critical',
        code,
        address: where,
        message: `${where}: ${detail}.`,
        remedy: '',
      }
  }
}

/** For a process that runs, but could not be asked. */
export function ofSilence(where: string, failure: Error, isPrimary: boolean): Problem {
  const code = conditionBehind(failure) ?? 'unreachable'
  const isMinor = severityOf(CONDITIONS[code], isPrimary) === 'warning'
  const remedy = code === 'unreachable' ? '' : remedyOf(code, where)
  // The tools' own sentence may have it already.
  const facts = remedy === '' ? failure.message : failure.message.replace(` ${remedy}`, '')
  return problem(code, where, facts, { isMinor, remedy })
}

export function ofLongCommand(where: string, isPrimary: boolean): Problem {
  return told(where, { code: 'long-command', detail: 'it answers nobody meanwhile' }, isPrimary)
}

function told(
  where: string,
  { code, detail, isMinor, sparesWrites }: Omit<Finding, 'code'> & { code: Code },
  isPrimary: boolean,
): Problem {
  const { cause } = CONDITIONS[code]
  const facts = `${cause} (${where})${lowerCase(cause) === detail ? '' : `: ${detail}`}.`
  return problem(code, where, facts, {
    isMinor: severityOf(CONDITIONS[code], isPrimary, isMinor) === 'warning',
    sparesWrites,
  })
}

export const MIN_REPLICAS = 'min-replicas-to-write'

/** Whether an observer should add that directive to these fields: INFO has only what it is compared with. */
export function lacksDirective(info: Fields): boolean {
  return info.health_status === undefined && info.min_slaves_good_slaves !== undefined
}

/** The value of that directive; 1 if a server tells only that it is set. */
export function minReplicasOf(info: Fields | null): number {
  if (info?.min_slaves_good_slaves === undefined) return 0
  return Number(info.deployment_min_replicas ?? info[MIN_REPLICAS] ?? 1)
}

function* derivedFrom(info: Fields): Generator<Finding, void> {
  const fails = (field: string): boolean => info[field] !== undefined && info[field] !== 'ok'
  const wallMs = Number(info.server_time_usec) / 1000
  const expiry = (role: string) => {
    const seconds = info[`tls_${role}_cert_expires_in_seconds`]
    const isUsed = seconds !== undefined && info[`tls_${role}_cert_serial`] !== 'none'
    return isUsed ? { expiresAt: wallMs + 1000 * Number(seconds) } : null
  }
  if (info.loading === '1') yield { code: 'loading', detail: 'requests get LOADING' }
  if (info.shutdown_in_milliseconds !== undefined)
    yield { code: 'shutting-down', detail: 'it waits for its replicas' }
  // That is the first to expire of a bundle, which may vouch for nobody. If it did, the handshake has failed.
  const issuer = Number(info.tls_ca_cert_expires_in_seconds) > 0 ? expiry('ca') : null
  if (wallMs > 0)
    yield* certificateFindings({ server: expiry('server'), client: expiry('client'), issuer }, wallMs)
  if (fails('rdb_last_bgsave_status')) yield { code: 'save-failed', detail: 'its log has the reason' }
  if (fails('aof_last_write_status')) yield { code: 'aof-failed', detail: 'its log has the reason' }
  if (fails('aof_last_bgrewrite_status'))
    yield { code: 'aof-failed', detail: 'its last rewrite failed', isMinor: true }
  if (Number(info.connected_clients) + Number(info.connected_slaves ?? 0) >= Number(info.maxclients))
    yield { code: 'max-clients', detail: `all ${info.maxclients} of maxclients are in use` }
  if (info.role !== 'master') return
  if (info.paused_actions === 'write' || (info.master_failover_state ?? 'no-failover') !== 'no-failover')
    yield { code: 'writes-paused', detail: 'clients wait' }
  const limit = Number(info.maxmemory)
  const counted = Number(info.used_memory) - Number(info.mem_not_counted_for_evict ?? 0)
  if (limit > 0 && counted > limit && !mayEvict(info))
    yield { code: 'out-of-memory', detail: `it is above its maxmemory of ${size(limit)}` }
  if (Number(info.min_slaves_good_slaves) < minReplicasOf(info))
    yield { code: 'too-few-replicas', detail: `it refuses writes because of ${MIN_REPLICAS}` }
  yield* backupFindings(info, wallMs)
}

function mayEvict(info: Fields): boolean {
  const policy = info.maxmemory_policy ?? ''
  const kind = policy.startsWith('volatile-') ? 'expires' : 'keys'
  return policy !== 'noeviction' && linesOf(info, /^db(\d+)$/).some(([, db]) => Number(db[kind]) > 0)
}
