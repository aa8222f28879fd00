/**
 * Posts entries to `journal-webhook`, one at a time. The journal is the queue: an entry is marked when it is
 * delivered, and the mark travels like any change. A process sends its own entries, and those of
 * another once none of that one's has been marked for a while.
 */
import { type Receiver, readReceiver, SEVERITIES } from '../../config/webhook-url.ts'
import type { JournalEntry, Message } from '../entry.ts'
import type { Journal } from '../journal.ts'
import { alertOf, FORMATS } from '../webhook/formats.ts'
import { beginningOf, NEVER, routingOf } from '../webhook/grouping.ts'
import type { JournalPorts } from './ports.ts'

const PAUSE_MAX_MS = 30_000
/** Each process waits between this and twice as long for the one that has recorded an entry. */
const TAKE_OVER_MS = 15_000
const GIVE_UP_MS = 24 * 3_600_000
/** After so many tries later entries may pass, in case the receiver fails only at this one. */
const TRIES_IN_ORDER = 5
/** So many failures in a row are a condition. */
const FAILURES_MIN = 3
/** The longest pause that a receiver can ask for. */
const ASKED_MAX_MS = 3_600_000
const REPEAT_MS = 60_000
/** The receiver works, and does not take this message. Other statuses speak of the receiver or of the URL. */
const REFUSAL = /^status (400|406|409|413|415|422)$/

/** An entry without a mark. Times are monotonic ms. */
interface Owed {
  readonly node: string
  readonly since: number
  /** See `Routing`; the wait begins again when that changes. */
  waitMs: number
  dueAt: number
  tries: number
  /** The receiver has refused it, so no other entry waits for it. */
  isRefused: boolean
}

interface WebhookParts extends Pick<JournalPorts, 'clock' | 'random' | 'log' | 'post'> {
  node(): string
  /** Fetches the marks of the peers. */
  refresh(done: () => void): void
  /** Gives them ours. */
  spread(): void
}

export class Webhook {
  /** Why the last request failed; '' if it did not. */
  problem = ''
  private readonly receiver: Receiver
  private readonly journal: Journal
  private readonly parts: WebhookParts
  private takeOverMs = 0
  /** When another process last delivered an entry of that node. */
  private readonly progressAt = new Map<string, number>()
  /** The nodes for which this process has stepped in, and no other since. */
  private readonly takenOver = new Set<string>()
  private readonly owed = new Map<string, Owed>()
  private isSending = false
  private failures = 0
  private notBefore = 0
  /** The same for entries that were refused. */
  private refusedNotBefore = 0
  private repeatAt = 0

  /** @param url a value of `journal-webhook` that has passed its check */
  constructor(url: string, journal: Journal, parts: WebhookParts) {
    this.receiver = readReceiver(url)
    for (const line of this.receiver.warnings) parts.log.warning(line)
    this.journal = journal
    this.parts = parts
    this.drawTurn()
  }

  private get now(): number {
    return this.parts.clock.monotonicUs() / 1000
  }

  get isFailing(): boolean {
    return this.failures >= FAILURES_MIN
  }

  private drawTurn(): void {
    this.takeOverMs = TAKE_OVER_MS + this.parts.random.below(TAKE_OVER_MS)
  }

  /** Begins to send what is due. */
  work(): void {
    const first = this.isSending ? undefined : this.next()
    if (first === undefined) return
    this.isSending = true
    // The peers may have sent it, or have more for it to carry.
    const { node, kind } = first.entry
    if (this.failures > 0 || node !== this.parts.node() || kind === 'job')
      this.parts.refresh(() => this.sendNext())
    else this.sendNext()
  }

  /** The next message goes at once, and `problem` tells of that try. */
  startOver(): void {
    this.problem = ''
    this.failures = this.notBefore = this.refusedNotBefore = 0
  }

  /** Alertmanager resolves an alert that nobody repeats, and merges those of several senders. */
  repeat(open: () => readonly JournalEntry[]): void {
    const { journal, now, parts, receiver } = this
    if (receiver.format !== 'alertmanager' || now < this.repeatAt) return
    this.repeatAt = now + REPEAT_MS
    if (open().length === 0) return
    // An end that we had missed would fire again.
    parts.refresh(() => {
      const alerts = open()
        .filter(({ webhook }) => webhook === 'delivered')
        .map(entry => alertOf({ entry, began: entry, steps: [], deployment: journal.deployment() }, receiver))
      const request = { id: parts.random.hex(16), secrets: receiver.secrets, body: JSON.stringify(alerts) }
      if (alerts.length > 0) parts.post(receiver.url, request, () => {})
    })
  }

  /** The end of an alarm is as severe as its beginning, which may have left the journal. */
  private isWanted(entry: JournalEntry): boolean {
    const least = SEVERITIES.indexOf(this.receiver.severity)
    if (least === 0 || entry.kind === 'test') return true
    const first = entry.condition === undefined ? entry : beginningOf(this.journal, entry)
    return first === undefined || first.webhook === 'delivered' || SEVERITIES.indexOf(first.severity) >= least
  }

  private readonly isRefused = ({ id }: JournalEntry): boolean => this.owed.get(id)?.isRefused === true

  private next(): Message | undefined {
    const { journal, now, owed } = this
    const { clock, node: self } = this.parts
    this.noteMarks()
    const unmarked = journal.entries.filter(({ webhook }) => webhook === undefined)
    if (unmarked.length === 0) this.startOver()
    if (unmarked.length === 0 || now < this.notBefore) return undefined
    const routed = unmarked.map(entry => ({
      entry,
      ...(this.isWanted(entry) ? routingOf(journal, entry, clock.wallMs(), this.isRefused) : NEVER),
    }))
    journal.merge(routed.filter(each => each.isMoot).map(({ entry }) => ({ ...entry, webhook: 'abandoned' })))
    for (const { entry, waitMs } of routed) {
      const debt = owed.getOrInsert(entry.id, {
        node: entry.node,
        since: now,
        waitMs: 0,
        dueAt: now,
        tries: 0,
        isRefused: false,
      })
      if (debt.waitMs !== waitMs) Object.assign(debt, { waitMs, dueAt: now + waitMs })
    }
    const isDue = ({ id, node }: JournalEntry): boolean => {
      const { dueAt, since, isRefused } = owed.get(id)!
      if (isRefused && now < this.refusedNotBefore) return false
      // An entry that has waited for an earlier one need not wait for its node once more.
      const isOurs = node === self() || (this.takenOver.has(node) && now >= since + this.takeOverMs)
      return now >= (isOurs ? dueAt : Math.max(dueAt, this.progressAt.get(node) ?? 0) + this.takeOverMs)
    }
    const round = (entry: JournalEntry): number =>
      Math.floor(owed.get(entry.id)!.tries / (this.isRefused(entry) ? 1 : TRIES_IN_ORDER))
    const [entry] = unmarked.filter(isDue).sort((a, b) => round(a) - round(b))
    return entry && { entry, steps: routed.filter(each => each.carrier === entry).map(each => each.entry) }
  }

  /** Whoever delivers a node's entries is left to go on, however slow the receiver is. */
  private noteMarks(): void {
    for (const [id, { node }] of this.owed) {
      const entry = this.journal.get(id)
      if (entry !== undefined && entry.webhook === undefined) continue
      this.owed.delete(id)
      if (entry?.webhook !== 'delivered') continue
      this.progressAt.set(node, this.now)
      this.takenOver.delete(node)
      this.drawTurn()
    }
    if (this.owed.size > 0) return
    this.progressAt.clear()
    this.takenOver.clear()
  }

  private sendNext(): void {
    const message = this.next()
    this.isSending = message !== undefined
    if (message === undefined) return
    const { journal, receiver } = this
    const { entry } = message
    const notification = { ...message, deployment: journal.deployment(), began: beginningOf(journal, entry) }
    const { body, url = receiver.url } = FORMATS[receiver.format](notification, receiver)
    const request = { id: entry.id, secrets: receiver.secrets, body: JSON.stringify(body) }
    this.parts.post(url, request, (problem, askedMs = 0) => {
      const hasFailed = this.failures > 0
      this.settle(message, problem, Math.min(askedMs, ASKED_MAX_MS))
      if (entry.node !== this.parts.node() || hasFailed) this.parts.spread()
      this.sendNext()
    })
  }

  private settle({ entry, steps }: Message, problem: string, askedMs: number): void {
    const { journal } = this
    const { log, random } = this.parts
    if (problem === '' && this.problem !== '') log.notice('Journal: the webhook works again.')
    else if (problem !== this.problem) log.warning(`Journal: the webhook fails (${problem}); trying again.`)
    this.problem = problem
    if (problem === '') {
      this.failures = 0
      this.takenOver.add(entry.node)
      // If it has a mark already, another process is at work too, and this one gives way.
      if (!journal.get(entry.id)?.webhook) for (const { id } of [entry, ...steps]) this.owed.delete(id)
      // An earlier state of this alarm would now arrive after the later one.
      const overtaken = journal.entries.filter(
        each => each.condition && each.topic === entry.topic && each.order < entry.order && !each.webhook,
      )
      journal.merge(overtaken.filter(this.isRefused).map(each => ({ ...each, webhook: 'abandoned' })))
      return journal.merge([entry, ...steps].map(each => ({ ...each, webhook: 'delivered' })))
    }
    const debt = this.owed.get(entry.id)!
    debt.tries++
    debt.isRefused = REFUSAL.test(problem)
    const pauseMs = Math.min(1000 * 2 ** this.failures++, PAUSE_MAX_MS)
    // Processes that fail together must not try again together.
    const againAt = this.now + Math.max(askedMs, pauseMs - random.below(pauseMs / 2))
    if (debt.isRefused) this.refusedNotBefore = againAt
    else this.notBefore = againAt
    const old = journal.entries.filter(
      ({ id, webhook }) => !webhook && this.now - (this.owed.get(id)?.since ?? Infinity) >= GIVE_UP_MS,
    )
    if (old.length > 0)
      log.warning(`Journal: after a day, ${old.length} events are given up for the webhook.`)
    journal.merge(old.map(each => ({ ...each, webhook: 'abandoned' })))
  }
}
