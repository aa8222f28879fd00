/**
 * The findings of the pages and `holdfast doctor`: all that `holdfast status` says (conditions.ts), and
 * what these rules find in the workload and in the last hour. Ordinary work on a healthy deployment has none.
 */
import { lowerCase, upperCase } from '../bytes/ascii.ts'
import type { Cause } from './causes.ts'
import { type Examinations, heaviest } from './examination.ts'
import { CAUSES } from './failovers.ts'
import {
  type Figures,
  figuresOf,
  followedBy,
  RECENT_MS,
  type ServerFigures,
  shareOf,
  sum,
} from './figures.ts'
import { ofProcess } from './process.ts'
import { factsOf, isAdvisory, oncePerHost, type Problem, remedyBeneath, remedyOf } from './verdict.ts'
import { count, duration, excerpt, percent, roughly, size } from './words.ts'

const SEVERITIES = ['critical', 'warning', 'note'] as const

export interface Symptom {
  readonly severity: (typeof SEVERITIES)[number]
  readonly code: string
  /** Sentences, which may quote users' keys and arguments. */
  readonly facts: string
  /** It quotes nothing of users, so its commands are safe to paste. */
  readonly remedy: string
  /** It comes from the verdict. */
  readonly isCondition?: true
  /** Only where it is shown as a cause. */
  readonly effects?: readonly Symptom[]
}

export interface Diagnosis extends Figures {
  /** Unix ms. */
  readonly at: number
  readonly showsData: boolean
  /** The worst first. */
  readonly findings: readonly Symptom[]
  /** What is missing from this answer, as sentences. */
  readonly gaps: readonly string[]
}

/** What the rules read of an entry of the journal. */
type Recorded = Readonly<Record<'at' | 'kind' | 'severity' | 'text', string> & { undo?: string | undefined }>

export const NO_FIGURES = 'no figures at all.'

type Symptoms = Generator<Symptom, void>

const SLOW_USEC = { critical: 1_000_000, warning: 100_000 }
/** Shorter calls are a finding if they are a habit of the command: any call can meet a garbage collection. */
const HABIT = { usec: 10_000, calls: 5, share: 0.01 }
/** A key is big from `bytes` on, or from `least` on if it takes this share of the limit. */
const BIG_KEY = { bytes: 16 * 2 ** 20, least: 2 ** 20, share: 0.1 }
const HOT_KEY = { share: 0.2, opsPerSecond: 1000, cpu: 0.5 }
const CPU_SHARE = 0.8
/** The share of a server's time from which one client is a finding. */
const CLIENT_SHARE = 0.3
const DISK_WAIT_MS = 500
const GOOD_HIT_RATE = 0.8
const HIT_RATE = { least: 0.5, lookups: 10_000 }
/** The most findings of one rule, and the most rows of a list. */
const SHOWN = { findings: 3, rows: 10 }

const MORE_MEMORY = 'Delete or expire keys, run "holdfast config set maxmemory <more>", or add a shard.'

/** By the name of the command; the first that matches counts. */
const FOR_SLOW: readonly [RegExp, string][] = [
  [/^(EVAL|FCALL)/, 'Split the script into short calls: no other client is served while it runs.'],
  [/^(DEBUG|INFO|CLIENT|CONFIG|CLUSTER|ACL|MEMORY)$/, 'Avoid it on a server that has clients waiting.'],
  [/^KEYS$/, 'Use SCAN.'],
  [/^DEL$/, 'Use UNLINK.'],
  [/^FLUSH/, 'Add ASYNC.'],
  [/^SAVE$/, 'Use BGSAVE.'],
  [/^(HGETALL|HKEYS|HVALS|SMEMBERS)$/, 'Read the key in parts, with HSCAN or SSCAN.'],
  [/RANGE/, 'Ask for smaller ranges.'],
  [/^/, 'Give each call less data.'],
]

/**
 * @param now Unix ms
 * @param problems those of the verdict, with its notes; without a verdict, what each server reports
 */
export function diagnose(
  examined: Examinations,
  now: number,
  problems: readonly Problem[] = reportedBy(examined),
  journal: readonly Recorded[] = [],
): Diagnosis {
  const { servers, silent, showsData } = examined
  const figures = figuresOf(servers, now)
  // Within a severity, this is the order.
  const findings = [
    ...symptomsOf(problems),
    ...ofSilent(examined, problems),
    ...ofFlushes(journal, now),
    ...ofDamage(examined),
    ...ofSlowCommands(figures, now).take(SHOWN.findings),
    ...figures.servers.flatMap(server => [...ofLoad(server, problems), ...ofEvictions(server)]),
    ...ofBigKeys(figures).take(SHOWN.findings),
    ...ofClients(figures).take(SHOWN.findings),
    ...ofHotKeys(figures).take(SHOWN.findings),
    ...ofFailovers(figures, now),
    ...ofHitRate(figures),
  ]
  return {
    at: now,
    showsData,
    findings: worstFirst(findings),
    gaps: [
      ...silent.map(({ where }) => `${where}: ${NO_FIGURES}`),
      ...servers.flatMap(({ where, gaps }) => (gaps.length === 0 ? [] : `${where}: ${gaps.join('; ')}.`)),
    ],
    ...figures,
    commands: figures.commands.slice(0, SHOWN.rows),
    housekeeping: figures.housekeeping.slice(0, SHOWN.rows),
    slow: figures.slow.slice(0, SHOWN.rows),
    clients: figures.clients.slice(0, SHOWN.rows),
    users: figures.users.slice(0, SHOWN.rows),
    hotKeys: figures.hotKeys.slice(0, SHOWN.rows),
    bigKeys: figures.bigKeys.slice(0, SHOWN.rows),
    prefixes: figures.prefixes.slice(0, SHOWN.rows),
  }
}

export function worstFirst(findings: readonly Symptom[]): Symptom[] {
  return findings.toSorted((a, b) => SEVERITIES.indexOf(a.severity) - SEVERITIES.indexOf(b.severity))
}

const isRecent = (at: number, now: number): boolean => now - at < RECENT_MS

const ago = (at: number, now: number): string => `${roughly(Math.max(0, Math.round((now - at) / 1000)))} ago`

export function reportedBy({ servers }: Examinations): Problem[] {
  return servers.flatMap(({ where, info }) => [...ofProcess({ where, answer: info }, info.role === 'master')])
}

function symptomsOf(problems: readonly Problem[]): Symptom[] {
  return oncePerHost(problems).map(symptomOf)
}

export function symptomOf(problem: Problem): Symptom {
  const { severity, code, remedy = '' } = problem
  return { severity, code, facts: factsOf(problem), remedy, isCondition: true }
}

export function withEffects(cause: Cause<Problem>): Symptom {
  const effects = cause.effects.map(each => ({ ...symptomOf(each), remedy: remedyBeneath(cause, each) }))
  return { ...symptomOf(cause), effects }
}

/** One finding for the flushes of the last hour that have deleted keys, until a restore has followed. */
export function* ofFlushes(journal: readonly Recorded[], now: number): Symptoms {
  const restored = journal.findLastIndex(({ kind, severity }) => kind === 'restore' && severity === 'info')
  const flushes = journal
    .slice(restored + 1)
    .filter(
      ({ kind, severity, at }) => kind === 'flush' && severity !== 'info' && isRecent(Date.parse(at), now),
    )
    .reverse()
  if (flushes.length === 0) return
  const told = flushes.slice(0, SHOWN.findings).map(({ at, text }) => `${ago(Date.parse(at), now)}, ${text}`)
  const more = flushes.length - told.length
  // Without --at, the flushes of all shards are undone together.
  const { undo } = flushes[0]!
  const command = flushes.length > 1 ? undo?.replace(/ --at [^ ]+/, '') : undo
  const undoing = command ? `If that was a mistake, run "${command}". ` : ''
  yield {
    severity: 'warning',
    code: 'flush',
    facts: [
      ...told,
      ...(more > 0 ? [`The last hour had ${count(more, 'more flush', 'more flushes')}.`] : []),
    ].join(' '),
    remedy: `${undoing}"holdfast events --kind flush" names the client.`,
  }
}

function* ofDamage({ servers }: Examinations): Symptoms {
  for (const { where, info } of servers) {
    if (Number(info.damage_found) > 0 && info.damage_unrepaired === '0') {
      const facts = `${where} has found ${count(Number(info.damage_found), 'damaged file')} since its start.`
      const remedy = 'Look for "Damage found" in its log, and check its disk.'
      yield { severity: 'note', code: 'damage-found', facts, remedy }
    }
  }
}

function* ofSilent({ servers, silent }: Examinations, told: readonly Problem[]): Symptoms {
  const check = 'Check that it runs and accepts this login. If a long command blocks it, ask again later.'
  const causes = told.filter(each => each.severity !== 'note' && !isAdvisory(each))
  for (const { where, reason } of silent) {
    if (causes.some(({ address, message }) => address === where || message.includes(where))) continue
    const isPrimary = servers.some(({ info }) => followedBy(info) === where)
    const code = /\bBUSY /.test(reason) ? 'busy' : 'unreachable'
    yield {
      severity: isPrimary ? 'critical' : 'warning',
      code,
      facts: `The ${isPrimary ? 'primary' : 'server'} ${where} could not be examined: ${reason}.`,
      remedy: code === 'busy' ? remedyOf(code, where) : check,
    }
  }
}

function* ofSlowCommands({ slow, commands, housekeeping }: Figures, now: number): Symptoms {
  const recent = slow.filter(call => call.isRecent && call.ownUsec >= HABIT.usec)
  for (const [name, calls] of Map.groupBy(recent, ({ words }) => upperCase(words[0] ?? ''))) {
    const { usec, ownUsec, server, at, client, words } = calls[0]!
    const rows = [...commands, ...housekeeping].filter(row => row.command.split('|')[0] === lowerCase(name))
    const isHabit =
      calls.length >= HABIT.calls &&
      rows.some(row => calls.length >= HABIT.share * row.calls || (row.p99Usec ?? 0) >= HABIT.usec)
    if (ownUsec < SLOW_USEC.warning && !isHabit) continue
    const total = duration(sum(calls, each => each.usec))
    const sentences = [
      `${name} blocked ${server} for ${duration(usec)}, ${ago(at, now)}.`,
      usec > 1.5 * ownUsec &&
        `Its own work took ${duration(ownUsec)}; for the rest, the host did not run it.`,
      calls.length > 1 && `Its ${calls.length} logged calls of the last hour took ${total}.`,
      client !== '' && `The client ${excerpt(client)} sent: ${excerpt(words.join(' '))}`,
    ]
    yield {
      severity:
        ownUsec >= SLOW_USEC.critical ? 'critical' : ownUsec >= SLOW_USEC.warning ? 'warning' : 'note',
      code: 'slow-command',
      facts: sentences.filter(Boolean).join(' '),
      remedy: FOR_SLOW.find(([pattern]) => pattern.test(name))![1],
    }
  }
}

function* ofLoad({ server, cpu, diskWaitMs }: ServerFigures, told: readonly Problem[]): Symptoms {
  if (cpu !== null && cpu >= CPU_SHARE)
    yield {
      severity: 'warning',
      code: 'cpu',
      facts: `The main thread of ${server} uses ${percent(cpu)} of a core, so requests queue.`,
      remedy: 'Cut the commands that take the most time, pipeline requests, set io-threads, or add a shard.',
    }
  const isDiskTold = told.some(
    ({ address, code }) => address === server && /^disk-(slow|stalled)$/.test(code),
  )
  if (diskWaitMs >= DISK_WAIT_MS && !isDiskTold)
    yield {
      severity: 'warning',
      code: 'disk-wait',
      facts: `${server} has just waited ${duration(diskWaitMs * 1000)} for its disk.`,
      remedy: 'Give the append only file a faster disk, or one of its own.',
    }
}

/** A cache evicts by design, which matters once it misses often. A memory that runs out is a condition. */
function* ofEvictions(figures: ServerFigures): Symptoms {
  const { server, usedBytes, limitBytes, evicted, evictedPerSecond, hits, misses } = figures
  if (!evictedPerSecond || hits > GOOD_HIT_RATE * (hits + misses)) return
  yield {
    severity: figures.cache ? 'note' : 'warning',
    code: 'evictions',
    facts:
      `${server} uses ${size(usedBytes)} of its maxmemory of ${size(limitBytes)}, ` +
      `and has evicted ${count(evicted, 'key')}, now ${Math.ceil(evictedPerSecond)} a second.`,
    remedy: MORE_MEMORY,
  }
}

function* ofBigKeys({ bigKeys }: Figures): Symptoms {
  for (const { server, db, key, type, bytes, limitBytes: limit } of bigKeys) {
    const share = limit ? bytes / limit : 0
    if (bytes < (share >= BIG_KEY.share ? BIG_KEY.least : BIG_KEY.bytes)) continue
    const ofLimit = limit ? `, ${percent(share)} of its maxmemory` : ''
    yield {
      severity: 'warning',
      code: 'big-key',
      facts: `The ${type} "${excerpt(key)}" in database ${db} of ${server} takes ${size(bytes)}${ofLimit}.`,
      remedy: 'Trim it, or split it into several keys. Until then, read it in parts.',
    }
  }
}

function* ofClients({ clients }: Figures): Symptoms {
  for (const { server, user, client, time, calls } of clients) {
    if (time < CLIENT_SHARE || client === '') continue
    yield {
      severity: 'warning',
      code: 'noisy-client',
      facts:
        `The client ${excerpt(client)} of the user ${excerpt(user)} takes ${percent(time)} of the time of ` +
        `${server}, with ${count(Math.round(calls), 'command')} a second.`,
      remedy: 'Make it send fewer or cheaper commands. CLIENT KILL ends its connections at once.',
    }
  }
}

function* ofHotKeys({ hotKeys, servers }: Figures): Symptoms {
  const told = new Set<string>()
  for (const hot of hotKeys) {
    const { server, key, callShare, timeShare, trafficShare } = hot
    const { opsPerSecond, cpu } = servers.find(each => each.server === server)!
    const isStrained = (cpu ?? 0) >= HOT_KEY.cpu
    const isLoaded = isStrained || (opsPerSecond ?? 0) >= HOT_KEY.opsPerSecond
    if (!isLoaded || shareOf(hot) < HOT_KEY.share || told.has(key)) continue
    told.add(key)
    yield {
      severity: isStrained ? 'warning' : 'note',
      code: 'hot-key',
      facts:
        `The key "${excerpt(key)}" takes about ${percent(timeShare)} of the command time of ${server}, ` +
        (callShare === null ? '' : `${percent(callShare)} of its calls, `) +
        `and ${percent(trafficShare)} of its traffic.`,
      remedy:
        'Cache it in the clients, read it from replicas, or split it. More shards do not spread one key.',
    }
  }
}

/** One finding, about the failover that has stopped writes longest. The table has them all. */
function* ofFailovers({ failovers }: Figures, now: number): Symptoms {
  const recent = failovers.filter(({ at, cause }) => isRecent(at, now) && cause !== 'handover')
  if (recent.length === 0) return
  const { at, from, to, cause, stoppedMs, precision } = heaviest(recent, each => each.stoppedMs)[0]!
  const among =
    recent.length > 1 ? ` That was the longest of ${recent.length} failovers in the last hour.` : ''
  yield {
    severity: recent.every(each => each.cause === 'unknown') ? 'note' : 'warning',
    code: 'failover',
    facts:
      `${to} took over from ${from} ${ago(at, now)}, and writes stopped for ${precision} ` +
      `${duration(stoppedMs * 1000)}. Cause: ${CAUSES[cause]}.${among}`,
    remedy: "Look for a crash, a lack of memory, or a fault of disk or network in the old primary's logs.",
  }
}

/** Without evictions, misses are the application's own affair. */
function* ofHitRate({ servers }: Figures): Symptoms {
  if (servers.every(({ evicted }) => evicted === 0)) return
  const hits = sum(servers, each => each.hits)
  const lookups = hits + sum(servers, each => each.misses)
  if (lookups < HIT_RATE.lookups || hits >= HIT_RATE.least * lookups) return
  yield {
    severity: 'note',
    code: 'hit-rate',
    facts:
      `Only ${percent(hits / lookups)} of ${count(lookups, 'lookup')} found their key, ` +
      'and keys have been evicted.',
    remedy: MORE_MEMORY,
  }
}
