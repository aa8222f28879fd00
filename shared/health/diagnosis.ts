/**
 * Why a deployment is slow: the findings that the pages and `holdfast doctor` show. A condition
 * (conditions.ts) says whether a server works now; these rules also judge its workload and its last hour.
 */
import { upperCase } from '../bytes/ascii.ts'
import { type Code, rowOf } from './conditions.ts'
import type { Examinations } from './examination.ts'
import { CAUSES } from './failovers.ts'
import { type Figures, figuresOf, followedBy, RECENT_MS, type ServerFigures, sum } from './figures.ts'
import { ofProcess } from './process.ts'
import { remedyOf } from './verdict.ts'
import { count, duration, excerpt, percent, roughly, size } from './words.ts'

const SEVERITIES = ['critical', 'warning', 'note'] as const

interface Symptom {
  readonly severity: (typeof SEVERITIES)[number]
  readonly code: string
  /** Sentences, which may quote users' keys and arguments. */
  readonly facts: string
  /** It quotes nothing of users, so its commands are safe to paste. */
  readonly remedy: string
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

type Symptoms = Generator<Symptom, void>

const SLOW_USEC = { critical: 1_000_000, warning: 100_000 }
/** What servers and sentinels send each other all the time, so that any hiccup of the host hits it. */
const OF_NODES = /^(PING|INFO|REPLCONF|PSYNC|AUTH|CONFIG|CLIENT|CLUSTER)$/
/** A key is big from `bytes` on, or from `least` on if it takes this share of the limit. */
const BIG_KEY = { bytes: 16 * 2 ** 20, least: 2 ** 20, share: 0.1 }
const HOT_KEY = { share: 0.3, opsPerSecond: 1000, cpu: 0.5 }
const MEMORY_SHARE = 0.8
const CPU_SHARE = 0.8
const DISK_WAIT_MS = 500
const HIT_RATE = { least: 0.5, lookups: 10_000 }
/** The most findings of one rule, and the most rows of a list. */
const SHOWN = { findings: 3, rows: 10 }

const MORE_MEMORY = 'Delete or expire keys, run "holdfast config set maxmemory <more>", or add a shard.'

/** By the name of the command; the first that matches counts. */
const FOR_SLOW: readonly [RegExp, string][] = [
  [/^(EVAL|FCALL)/, 'Split the script into short calls: no other client is served while it runs.'],
  [OF_NODES, 'It needs little work, so look for a lack of CPU, swapping or a slow disk on the host.'],
  [/^KEYS$/, 'Use SCAN.'],
  [/^DEL$/, 'Use UNLINK.'],
  [/^FLUSH/, 'Add ASYNC.'],
  [/^SAVE$/, 'Use BGSAVE.'],
  [/^(HGETALL|HKEYS|HVALS|SMEMBERS)$/, 'Read the key in parts, with HSCAN or SSCAN.'],
  [/RANGE/, 'Ask for smaller ranges.'],
  [/^/, 'Give each call less data. If it has little, look for a lack of CPU or for swapping on the host.'],
]

/** @param now Unix ms */
export function diagnose(examined: Examinations, now: number): Diagnosis {
  const { servers, silent, showsData } = examined
  const figures = figuresOf(servers, now)
  // Within a severity, this is the order.
  const findings = [
    ...ofConditions(examined),
    ...ofSlowCommands(figures, now).take(SHOWN.findings),
    ...figures.servers.flatMap(server => [...ofLoad(server), ...ofMemory(server)]),
    ...ofBigKeys(figures).take(SHOWN.findings),
    ...ofHotKeys(figures).take(SHOWN.findings),
    ...ofFailovers(figures, now).take(SHOWN.findings),
    ...ofHitRate(figures),
  ]
  return {
    at: now,
    showsData,
    findings: findings.sort((a, b) => SEVERITIES.indexOf(a.severity) - SEVERITIES.indexOf(b.severity)),
    gaps: [
      ...silent.map(({ where }) => `${where}: no figures at all.`),
      ...servers.flatMap(({ where, gaps }) => (gaps.length === 0 ? [] : `${where}: ${gaps.join('; ')}.`)),
    ],
    ...figures,
    commands: figures.commands.slice(0, SHOWN.rows),
    slow: figures.slow.slice(0, SHOWN.rows),
    hotKeys: figures.hotKeys.slice(0, SHOWN.rows),
    bigKeys: figures.bigKeys.slice(0, SHOWN.rows),
    prefixes: figures.prefixes.slice(0, SHOWN.rows),
  }
}

const ago = (at: number, now: number): string => `${roughly(Math.max(0, Math.round((now - at) / 1000)))} ago`

function* ofConditions({ servers, silent }: Examinations): Symptoms {
  const status = '"holdfast status" tells its state, and what to do.'
  for (const { where, info } of servers) {
    for (const { severity, code, message } of ofProcess({ where, answer: info }, info.role === 'master')) {
      const remedy = (rowOf(code) && remedyOf(code as Code, where)) || status
      yield { severity, code, facts: message.replace(` ${remedy}`, ''), remedy }
    }
    if (Number(info.damage_found) > 0 && info.damage_unrepaired === '0') {
      const facts = `${where} has found ${count(Number(info.damage_found), 'damaged file')} since its start.`
      const remedy = 'Look for "Damage found" in its log, and check its disk.'
      yield { severity: 'note', code: 'damage-found', facts, remedy }
    }
  }
  for (const { where, reason } of silent) {
    const isPrimary = servers.some(({ info }) => followedBy(info) === where)
    const code = /\bBUSY /.test(reason) ? 'busy' : 'unreachable'
    const later = /answer within/.test(reason)
      ? 'If a long command blocks it, ask again when that has ended. '
      : ''
    yield {
      severity: isPrimary ? 'critical' : 'warning',
      code,
      facts: `The ${isPrimary ? 'primary' : 'server'} ${where} could not be examined: ${reason}.`,
      remedy: code === 'busy' ? remedyOf(code, where) : later + status,
    }
  }
}

function* ofSlowCommands({ slow }: Figures, now: number): Symptoms {
  const recent = slow.filter(({ isRecent }) => isRecent)
  let blamesHost = false
  for (const [name, calls] of Map.groupBy(recent, ({ words }) => upperCase(words[0] ?? ''))) {
    const { usec, server, at, client, words } = calls[0]!
    if (OF_NODES.test(name)) {
      if (blamesHost || usec < SLOW_USEC.warning) continue
      blamesHost = true
    }
    const total = duration(sum(calls, each => each.usec))
    const sentences = [
      `${name} blocked ${server} for ${duration(usec)}, ${ago(at, now)}.`,
      calls.length > 1 && `Its ${calls.length} logged calls of the last hour took ${total}.`,
      client !== '' && `The client ${excerpt(client)} sent: ${excerpt(words.join(' '))}`,
    ]
    yield {
      severity: usec >= SLOW_USEC.critical ? 'critical' : usec >= SLOW_USEC.warning ? 'warning' : 'note',
      code: 'slow-command',
      facts: sentences.filter(Boolean).join(' '),
      remedy: FOR_SLOW.find(([pattern]) => pattern.test(name))![1],
    }
  }
}

function* ofLoad({ server, cpu, diskWaitMs }: ServerFigures): Symptoms {
  if (cpu !== null && cpu >= CPU_SHARE)
    yield {
      severity: 'warning',
      code: 'cpu',
      facts: `The main thread of ${server} uses ${percent(cpu)} of a core, so requests queue.`,
      remedy: 'Cut the commands that take the most time, pipeline requests, set io-threads, or add a shard.',
    }
  if (diskWaitMs >= DISK_WAIT_MS)
    yield {
      severity: 'warning',
      code: 'disk-wait',
      facts: `${server} has just waited ${duration(diskWaitMs * 1000)} for its disk.`,
      remedy: 'Give the append only file a faster disk, or one of its own.',
    }
}

function* ofMemory(figures: ServerFigures): Symptoms {
  const { server, role, usedBytes, limitBytes, policy, evicted, evictedPerSecond } = figures
  if (role !== 'primary' || limitBytes === 0) return
  const use = `${server} uses ${size(usedBytes)} of its maxmemory of ${size(limitBytes)}`
  if (evicted > 0) {
    const pace = evictedPerSecond ? `, now ${Math.ceil(evictedPerSecond)} a second` : ''
    const facts = `${use}, and has evicted ${count(evicted, 'key')}${pace}.`
    yield { severity: evictedPerSecond ? 'warning' : 'note', code: 'evictions', facts, remedy: MORE_MEMORY }
  }
  // Above the limit it is a condition.
  if (!policy.startsWith('allkeys-') && usedBytes >= MEMORY_SHARE * limitBytes && usedBytes <= limitBytes) {
    const facts = `${use}. With ${policy}, writes can be refused at the limit.`
    yield { severity: 'warning', code: 'memory', facts, remedy: MORE_MEMORY }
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

function* ofHotKeys({ hotKeys, servers }: Figures): Symptoms {
  const told = new Set<string>()
  for (const { server, key, timeShare, trafficShare } of hotKeys) {
    const { opsPerSecond, cpu } = servers.find(each => each.server === server)!
    const isStrained = (cpu ?? 0) >= HOT_KEY.cpu
    const isLoaded = isStrained || (opsPerSecond ?? 0) >= HOT_KEY.opsPerSecond
    if (!isLoaded || Math.max(timeShare, trafficShare) < HOT_KEY.share || told.has(key)) continue
    told.add(key)
    yield {
      severity: isStrained ? 'warning' : 'note',
      code: 'hot-key',
      facts:
        `The key "${excerpt(key)}" takes about ${percent(timeShare)} of the command time of ${server}, ` +
        `and ${percent(trafficShare)} of its traffic.`,
      remedy:
        'Cache it in the clients, read it from replicas, or split it. More shards do not spread one key.',
    }
  }
}

function* ofFailovers({ failovers }: Figures, now: number): Symptoms {
  for (const { at, from, to, cause, stoppedMs, precision } of failovers) {
    if (now - at >= RECENT_MS || cause === 'handover') continue
    yield {
      severity: cause === 'unknown' ? 'note' : 'warning',
      code: 'failover',
      facts:
        `${to} took over from ${from} ${ago(at, now)}, and writes stopped for ${precision} ` +
        `${duration(stoppedMs * 1000)}. Cause: ${CAUSES[cause]}.`,
      remedy: "Look for a crash, a lack of memory, or a fault of disk or network in the old primary's logs.",
    }
  }
}

function* ofHitRate({ servers }: Figures): Symptoms {
  const hits = sum(servers, each => each.hits)
  const lookups = hits + sum(servers, each => each.misses)
  if (lookups < HIT_RATE.lookups || hits >= HIT_RATE.least * lookups) return
  yield {
    severity: 'note',
    code: 'hit-rate',
    facts: `Only ${percent(hits / lookups)} of ${count(lookups, 'lookup')} found their key.`,
    remedy: 'If this is a cache, give its keys a longer TTL, or more memory if they are evicted.',
  }
}
