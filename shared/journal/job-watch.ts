/**
 * Tells a job as one event. What its connections change are its steps, and it ends when they close. So a
 * tool that is killed leaves nothing open, and one that changes nothing leaves no entry.
 */
import { count } from '../health/words.ts'
import { type Draft, type JournalEntry, summaryOf } from './entry.ts'
import { fingerprint } from './fingerprint.ts'
import { commandOfJob } from './job-name.ts'
import { type Journal, KIND_MAX, TOPIC_MAX } from './journal.ts'

/** A tool connects again within this time, and its steps reach the other copies. */
const QUIET_MS = 4000
/** The process of the last step sums a job up, and after this time any other. */
const TAKE_OVER_MS = 60_000
/** No step waits longer, so a long job is told in parts. */
const PART_MS = 600_000
/** A part also ends when later entries have taken this share of the room that keeps a step in the journal. */
const CROWDED = 0.8

interface Parts {
  /** The names of the connected clients. */
  clients(): IteratorObject<string>
  node(): string
  record(draft: Draft): void
}

/** Steps may outlive their summary in the journal, so those up to this order get none any more. */
export function horizonOf(entries: readonly JournalEntry[]): number {
  return entries.filter(({ kind }) => kind === 'job').at(-TOPIC_MAX)?.order ?? 0
}

export class JobWatch {
  private readonly journal: Journal
  private readonly parts: Parts
  /** By the name of the job. Times are monotonic ms. */
  private readonly open = new Map<string, { endsAt: number; activeAt: number; steps: number }>()
  private unsummed = new Map<string, JournalEntry[]>()
  private indexed: Journal['entries'] = []

  constructor(journal: Journal, parts: Parts) {
    this.journal = journal
    this.parts = parts
  }

  /** The name of a job that is connected to this process. */
  running(): string | undefined {
    return this.parts.clients().find(commandOfJob)
  }

  /** Any client can take such a name, so no alarm and no loss of data is ever a mere step. */
  marked(draft: Draft): Draft {
    const { kind, severity, by } = draft
    if (severity !== 'info' || kind === 'flush' || kind === 'restore') return draft
    const job = by?.name ?? (kind === 'failover' ? this.running() : undefined)
    return job !== undefined && commandOfJob(job) ? { ...draft, job } : draft
  }

  review(now: number, turnMs: number): void {
    const { clients, node, record } = this.parts
    this.index()
    for (const [job, steps] of this.unsummed) {
      const open = this.open.getOrInsert(job, { endsAt: now + PART_MS, activeAt: now, steps: 0 })
      if (open.steps !== steps.length || clients().some(name => name === job)) open.activeAt = now
      open.steps = steps.length
      if (now < open.endsAt && steps.some(step => this.isCrowded(step))) open.endsAt = now
      const waitMs = steps.at(-1)!.node === node() ? QUIET_MS : TAKE_OVER_MS + turnMs
      if (now - Math.min(open.activeAt, open.endsAt) < waitMs) continue
      this.open.delete(job)
      const topic = commandOfJob(job) ?? ''
      const text = `"holdfast ${topic}" has taken ${count(steps.length, 'step')}.`
      const by = steps.find(each => each.by)?.by
      record({ id: fingerprint(`job ${steps[0]!.id}`), kind: 'job', topic, severity: 'info', job, by, text })
    }
  }

  private isCrowded({ kind, topic, order }: JournalEntry): boolean {
    const ofKind = this.indexed.filter(each => each.order >= order && each.kind === kind)
    const ofTopic = ofKind.filter(each => each.topic === topic)
    return ofKind.length >= CROWDED * KIND_MAX || ofTopic.length >= CROWDED * TOPIC_MAX
  }

  private index(): void {
    const { journal, open } = this
    if (this.indexed === journal.entries) return
    this.indexed = journal.entries
    const summaries = this.indexed.filter(({ kind }) => kind === 'job')
    const horizon = horizonOf(summaries)
    const steps = this.indexed.filter(
      each => each.job && each.kind !== 'job' && each.order > horizon && !summaryOf(summaries, each),
    )
    this.unsummed = Map.groupBy(steps, ({ job }) => job!)
    for (const job of open.keys()) if (!this.unsummed.has(job)) open.delete(job)
  }
}
