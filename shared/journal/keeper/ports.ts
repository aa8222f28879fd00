/** What the keeper of a journal gets from the outside. */
import type { Clock } from '../../ports/clock.ts'
import type { Files } from '../../ports/files.ts'
import type { Log } from '../../ports/log.ts'
import type { Network } from '../../ports/network.ts'
import type { Random } from '../../ports/random.ts'
import type { Timers } from '../../ports/timers.ts'
import type { Journal } from '../journal.ts'

export interface WebhookParts {
  readonly clock: Clock
  readonly random: Random
  readonly log: Log
  node(): string
  /** Fetches the marks of the peers. */
  refresh(done: () => void): void
}

export interface WebhookPort {
  /** Why the last request failed; '' if it did not. */
  readonly problem: string
  /** Begins to send what is due. */
  work(): void
}

/** The ports that only a journal needs. */
export interface JournalHost {
  readonly hostName: string
  webhook(url: string, journal: Journal, parts: WebhookParts): WebhookPort
  /** Calls `run` when the process exits by itself. */
  atExit(run: () => void): void
}

export interface JournalPorts extends JournalHost {
  readonly clock: Clock
  readonly timers: Timers
  readonly random: Random
  readonly log: Log
  readonly files: Files
  readonly network: Network
}
