/**
 * Records when conditions begin and end. The journal itself says which are open, so that outlasts a restart.
 * An entry's ID follows from the one before it, so several witnesses of one change make one entry.
 */

import { lowerCase } from '../bytes/ascii.ts'
import type { Severity } from '../health/condition-row.ts'
import { rowOf } from '../health/conditions.ts'
import { type Checkup, ownSeverity } from '../health/verdict.ts'
import { type Draft, type JournalEntry, tidy } from './entry.ts'
import { fingerprint } from './fingerprint.ts'
import type { Journal } from './journal.ts'

/** A start and a failover bring conditions that end by themselves within this time. */
export const SETTLE_MS = 10_000
const CRITICAL_MS = 2000
/** A condition that returns this soon is flapping, and has ended only when it stays away as long. */
const FLAP_MS = 60_000
const LOOKS_PER_CHECKUP = 3
/** The processes of a deployment that starts have this long to find each other. */
const GATHER_MS = 30_000
const HOUR_MS = 3_600_000

/** Every process reports these, and means the same. */
const COMMON = ['cluster-down', 'no-leader', 'no-quorum', 'not-founded', 'possible-loss', 'sync-set-forming']

export interface Sighting {
  readonly code: string
  /** '' for the whole deployment. */
  readonly address: string
  readonly severity: Severity
  readonly text: string
  /** How long it must last to be recorded. */
  readonly holdMs: number
}

export interface Look {
  /** The address of this process, which is the only witness of its own conditions. */
  readonly self: string
  readonly sightings: readonly Sighting[]
  /** Witnesses take turns, so that as a rule only one logs a change and calls the webhook. */
  readonly turnMs: number
  /** How long after another witness this one may notice a condition; null if it never would. */
  delayOf(code: string, address: string): number | null
}

export function isOwn(code: string, address: string, self: string): boolean {
  return address === self || COMMON.includes(code)
}

/** Returns a function for each look. A checkup measures the machine, so a sound process makes few. */
export function ownSightings(checkup: () => Checkup): (self: string) => Sighting[] {
  let looks = 0
  let last: Sighting[] = []
  return self =>
    looks++ % LOOKS_PER_CHECKUP > 0 && last.length === 0 ? last : (last = sightingsIn(checkup(), self))
}

function sightingsIn(checkup: Checkup, self: string): Sighting[] {
  return checkup.findings.flatMap(finding => {
    const { code, detail } = finding
    const [address, severity] = [COMMON.includes(code) ? '' : self, ownSeverity(checkup, finding)]
    if (severity === 'note') return []
    const facts = lowerCase(headline(code, '')) === detail ? '' : `: ${detail.replace(/\.$/, '')}`
    const holdMs = severity === 'critical' ? CRITICAL_MS : SETTLE_MS
    return {
      code,
      address,
      severity,
      holdMs,
      text: `${headline(code, address)}${facts}.`,
    }
  })
}

export function headline(code: string, address: string): string {
  return `${rowOf(code)?.cause ?? code}${address && ` (${address})`}`
}

/** An error of a store may quote its address. */
function withoutUrls(text: string): string {
  return text.replace(/(\w:\/\/)[!-~]+/g, '$1...')
}

/** An entry that says that a condition has begun. Times are monotonic ms. */
interface Open {
  readonly id: string
  readonly isFlapping: boolean
  /** When this process last saw the condition; if it never has, when it got the entry. */
  seenAt: number
  wasSeen: boolean
}

export class ConditionWatch {
  private readonly journal: Journal
  private readonly record: (draft: Draft) => void
  /** Since when each topic has been seen; Infinity once that is told. */
  private readonly since = new Map<string, number>()
  private readonly open = new Map<string, Open>()
  private readonly endedAt = new Map<string, number>()
  private latest = new Map<string, JournalEntry>()
  private indexed: Journal['entries'] = []

  constructor(journal: Journal, record: (draft: Draft) => void) {
    this.journal = journal
    this.record = record
  }

  /** @param now ms since the start */
  review({ self, sightings, turnMs, delayOf }: Look, now: number, wallMs: number): void {
    const turnFor = (address: string): number => (address === self ? 0 : turnMs)
    const seen = new Map(sightings.map(each => [tidy(`${each.code} ${each.address}`, 200), each]))
    for (const topic of this.since.keys()) if (!seen.has(topic)) this.since.delete(topic)
    this.index(now)
    for (const [topic, sighting] of seen) {
      if (now - this.since.getOrInsert(topic, now) < sighting.holdMs + turnFor(sighting.address)) continue
      if (now < GATHER_MS && COMMON.includes(sighting.code)) continue
      this.since.set(topic, Infinity)
      if (!this.open.has(topic)) this.begin(topic, sighting, wallMs)
    }
    this.index(now)
    for (const [topic, open] of this.open) {
      if (seen.has(topic)) Object.assign(open, { seenAt: now, wasSeen: true })
      const { code, address } = this.latest.get(topic)!.condition!
      const delayMs = delayOf(code, address)
      if (delayMs === null) continue
      const quietMs = Math.max(open.isFlapping ? FLAP_MS : 0, open.wasSeen ? 0 : delayMs)
      if (now - open.seenAt <= quietMs + turnFor(address)) continue
      const condition = { code, address, state: 'ended' } as const
      const text = `Ended: ${headline(code, address)}.`
      this.record({ id: fingerprint(open.id), kind: 'condition', topic, severity: 'info', condition, text })
    }
  }

  private begin(topic: string, { code, address, severity: given, text }: Sighting, wallMs: number): void {
    // The earlier entries of a topic may have been dropped, and their IDs must not come back.
    const after = this.latest.get(topic)?.id ?? `${this.journal.deployment()} ${Math.floor(wallMs / HOUR_MS)}`
    const condition = { code, address: tidy(address), state: 'began' } as const
    const id = fingerprint(`${topic} ${after}`)
    const severity = given === 'note' ? 'info' : given
    this.record({ id, kind: 'condition', topic, severity, condition, text: withoutUrls(text) })
  }

  private index(now: number): void {
    const { endedAt, journal, open } = this
    if (this.indexed === journal.entries) return
    this.indexed = journal.entries
    // A witness that was cut off may tell a beginning after the others have told its end.
    const current = this.indexed.filter(
      ({ id, condition }) => condition && (condition.state === 'ended' || !journal.get(fingerprint(id))),
    )
    this.latest = new Map(current.map(each => [each.topic, each]))
    for (const [topic, at] of endedAt) if (now - at > FLAP_MS) endedAt.delete(topic)
    for (const [topic, { id }] of open) {
      if (this.latest.get(topic)?.id === id) continue
      open.delete(topic)
      endedAt.set(topic, now)
    }
    for (const [topic, { id, condition }] of this.latest)
      if (condition!.state === 'began')
        open.getOrInsert(topic, { id, isFlapping: endedAt.has(topic), seenAt: now, wasSeen: false })
  }
}
