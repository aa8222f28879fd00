/** A process's part in one journal: its copy, with the file, the peers, the log and the webhook. */
import { resolve } from 'node:path'
import type { ConfigStore } from '../../config/store.ts'
import { ConditionWatch, type Look } from '../../journal/condition-watch.ts'
import { type Draft, entryText, type JournalEntry } from '../../journal/entry.ts'
import { Journal } from '../../journal/journal.ts'
import { type KeptJournal, Recorder } from '../../journal/recorder.ts'
import type { Log } from '../../ports/log.ts'
import type { SyncCount } from '../disk/sync-count.ts'
import { systemClock as clock, systemRandom as random } from '../system.ts'
import { Gossip, type JournalPeer } from './gossip.ts'
import { JournalFile } from './journal-file.ts'
import { Webhook } from './webhook.ts'

export const TICK_MS = 2000
/** Until then a process is finding its peers and its own address. */
const FIRST_LOOK = 2
/** Changes that come this close to each other travel together. */
const PASS_ON_MS = 250

interface Parts {
  readonly program: 'server' | 'sentinel'
  readonly path: string
  readonly store: ConfigStore
  readonly log: Log
  /** Tells the append only file that its writes may have to wait for ours. */
  readonly syncs?: SyncCount
  deployment(): string
  /** This process's address. */
  node(): string
  peers(): JournalPeer[]
  look(): Look
}

export class Keeper implements KeptJournal {
  readonly journal: Journal
  private readonly parts: Parts
  private readonly file: JournalFile
  private readonly recorder: Recorder
  private readonly conditions: ConditionWatch
  private readonly gossip: Gossip
  private readonly webhook: Webhook | null
  private ticks = 0
  private refreshedAt = -1
  private passing: NodeJS.Timeout | undefined

  constructor(parts: Parts) {
    const { log, node } = parts
    const journal = new Journal(parts.deployment)
    const url = parts.store.text('journal-webhook')
    const recorded = (entry: JournalEntry): void => {
      log.notice(`Event ${entry.id}: ${entryText(entry)}`)
      setImmediate(this.passOn)
    }
    const refresh = (): Promise<void> => this.gossip.refresh()
    this.parts = parts
    this.journal = journal
    this.file = new JournalFile(resolve(parts.path), journal, log, parts.syncs)
    this.recorder = new Recorder(journal, { clock, random, node, recorded })
    this.conditions = new ConditionWatch(journal, draft => this.record(draft))
    this.gossip = new Gossip(journal, parts.peers, log)
    this.webhook = url === '' ? null : new Webhook(url, journal, { clock, random, log, node, refresh })
    journal.onChange = entries => {
      this.file.add(entries)
      this.passing ??= setTimeout(this.passOn, PASS_ON_MS).unref()
    }
  }

  get webhookState(): string {
    return this.webhook === null ? 'none' : this.webhook.problem || 'ok'
  }

  record(draft: Draft): JournalEntry | null {
    return this.recorder.record(draft)
  }

  refresh(done: () => void): void {
    if (this.refreshedAt === this.ticks) return done()
    this.refreshedAt = this.ticks
    void this.gossip.refresh().then(done)
  }

  /** Every TICK_MS. */
  tick(): void {
    const { look, node, program } = this.parts
    if (++this.ticks === 1 && this.file.existed) {
      const text = `The ${program} ${node()} has restarted.`
      this.record({ kind: 'member', topic: `start ${node()}`, severity: 'info', text })
    }
    this.recorder.tick()
    // Counted time stands still with a frozen process, whose first look is out of date.
    if (this.ticks >= FIRST_LOOK) this.conditions.review(look(), this.ticks * TICK_MS, clock.wallMs())
    this.passOn()
  }

  /** At the end of the process. */
  finish(): void {
    this.recorder.tick(true)
    this.file.finish()
  }

  private readonly passOn = (): void => {
    clearTimeout(this.passing)
    this.passing = undefined
    this.gossip.spread()
    void this.webhook?.work()
  }
}
