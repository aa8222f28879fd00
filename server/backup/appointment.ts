/**
 * How a primary chooses its shard's archiver: a replica that can go on without a new snapshot, or else
 * itself. The choice travels in the marks, so it needs no lease. An archiver that misses its dismissal gets
 * no later log either, so it has nothing new to upload. Replicas report in this form, which Redis and Valkey
 * ignore:
 *
 *   REPLCONF ACK "backup name held-from uploaded archived-offset snapshot-time problem<tab>from cut problem"
 *
 * The part after the tab is the replica's `Upkeep`.
 */
import type { Progress } from '../log/backup-notes.ts'
import type { ReplicaPeer } from '../replication/replica-peer.ts'
import type { Upkeep } from './status.ts'

/** A replica reports at least this often. */
export const REPORT_MS = 1000
export const SILENCE_MS: number = 3 * REPORT_MS
/** An archiver that fails or stands still for this long is replaced, and not chosen again for a while. */
const PATIENCE_MS = 10_000
const BARRED_MS = 60_000
/** An archiver whose data is this much older than the primary's is replaced and barred too. */
export const LAG_MAX_MS = 5000
const PROBLEM_MAX = 440
const FORM = /^backup (\w{8}) (\d{1,16}) (-1|\d{1,16}) (\d{1,16}) (\d{1,15}) ([ -~]*)/
const UPKEEP = /\t(\d{1,15}) (\d{1,15}) ([ -~]*)/

export interface Report {
  readonly name: string
  readonly heldFrom: number
  /** -1 unless the replica archives. If it does, `progress` is its own, and not that of the last mark. */
  readonly uploaded: number
  readonly progress: Progress | null
  readonly problem: string
  readonly upkeep: Upkeep
}

/** Shortens the text and makes it printable, for a report and for INFO. */
export function plain(problem: string): string {
  return problem.slice(0, PROBLEM_MAX).replace(/[^ -~]/g, '?')
}

export function reportText({ name, heldFrom, uploaded, progress, problem, upkeep }: Report): string {
  const words = [name, heldFrom, uploaded, progress?.offset ?? 0, progress?.snapshotMs ?? 0]
  const ofUpkeep = [upkeep.fromMs, upkeep.cutMs, plain(upkeep.problem)]
  return `backup ${words.join(' ')} ${plain(problem)}\t${ofUpkeep.join(' ')}`
}

interface Candidate extends Report {
  readonly heardAt: number
  barredUntil: number
}

/** What the primary knows of itself. Times are monotonic ms. */
interface Situation {
  readonly now: number
  /** The offset from which a successor has to go on; null if it needs a new snapshot anyway. */
  readonly archived: number | null
  /** The end of the last mark that can be archived. */
  readonly safeUntil: number
  /** A replica that has not acknowledged this offset lags. */
  readonly overdue: number
  /** The primary is uploading a snapshot itself, which a replica would have to begin again. */
  readonly isBusy: boolean
}

export class Appointment {
  /** Null while the primary archives. */
  replica: ReplicaPeer | null = null
  private readonly peers: ReadonlySet<ReplicaPeer>
  private readonly candidates = new WeakMap<ReplicaPeer, Candidate>()
  /** When the chosen replica was last seen to advance or to be up to date, and how far it was then. */
  private well = { at: 0, uploaded: -1 }

  constructor(peers: ReadonlySet<ReplicaPeer>) {
    this.peers = peers
  }

  /** The last report of the chosen replica. */
  get report(): Report | null {
    return this.replica && this.candidates.get(this.replica)!
  }

  hear(peer: ReplicaPeer, text: string, now: number): void {
    const [, name, heldFrom, uploaded, offset, snapshotMs, problem] = FORM.exec(text) ?? []
    const upkeep = UPKEEP.exec(text)
    if (name === undefined || problem === undefined || upkeep === null || peer.isReader) return
    this.candidates.set(peer, {
      name,
      heldFrom: Number(heldFrom),
      uploaded: Number(uploaded),
      progress: offset === '0' ? null : { offset: Number(offset), snapshotMs: Number(snapshotMs) },
      problem,
      upkeep: { fromMs: Number(upkeep[1]), cutMs: Number(upkeep[2]), problem: upkeep[3]! },
      heardAt: now,
      barredUntil: this.candidates.get(peer)?.barredUntil ?? 0,
    })
  }

  /** The furthest progress that a replica has reported and from which it still holds the log. */
  get reportedProgress(): Progress | null {
    let best: Progress | null = null
    for (const peer of this.peers) {
      const { heldFrom = 0, progress } = this.candidates.get(peer) ?? {}
      if (progress && progress.offset >= Math.max(heldFrom, best?.offset ?? 0)) best = progress
    }
    return best
  }

  isVacant(now: number): boolean {
    return this.replica === null || !this.isAvailable(this.replica, now)
  }

  review(situation: Situation): void {
    const { now, archived, overdue, isBusy } = situation
    if (this.replica === null ? isBusy : this.keeps(this.replica, situation)) return
    const fits = (peer: ReplicaPeer): boolean =>
      this.isAvailable(peer, now) &&
      peer.ackOffset >= overdue &&
      this.candidates.get(peer)!.heldFrom <= (archived ?? Infinity)
    this.replica = this.peers.values().find(fits) ?? null
    this.well = { at: now, uploaded: -1 }
  }

  private keeps(peer: ReplicaPeer, { now, safeUntil, overdue }: Situation): boolean {
    const candidate = this.candidates.get(peer)!
    const { problem, uploaded } = candidate
    if (problem === '' && (uploaded > this.well.uploaded || uploaded >= safeUntil))
      this.well = { at: now, uploaded }
    if (now - this.well.at > PATIENCE_MS || peer.ackOffset < overdue) candidate.barredUntil = now + BARRED_MS
    return this.isAvailable(peer, now)
  }

  private isAvailable(peer: ReplicaPeer, now: number): boolean {
    const candidate = this.peers.has(peer) ? this.candidates.get(peer) : undefined
    return candidate !== undefined && now - candidate.heardAt < SILENCE_MS && now >= candidate.barredUntil
  }
}
