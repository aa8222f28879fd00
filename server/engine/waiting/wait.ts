/** One command that keeps its client waiting. Subclasses define the reason and what ends the wait. */
import type { Client } from '../../../shared/client/client.ts'
import type { CommandEntry } from '../../../shared/command/entry.ts'
import type { Args } from '../../../shared/resp/args.ts'
import type { HasDeadline } from './deadlines.ts'

export abstract class Wait implements HasDeadline {
  readonly client: Client
  /** Wall-clock ms; Infinity for none. */
  readonly deadline: number
  readonly rank: number
  place: number

  constructor(client: Client, deadline: number) {
    this.client = client
    this.deadline = deadline
    this.rank = client.id
    this.place = -1
  }

  /**
   * The reply, in RESP, after a timeout or CLIENT UNBLOCK; null when only the wait's owner can end it, and
   * not even a change of role does.
   */
  abstract timeoutReply(): string | null

  /** Called when the wait has ended, for whatever reason. */
  abstract forget(): void
}

/** What waiting needs from the engine. */
export interface Runner {
  /** Runs a command again that waited, through all checks, as its client. */
  rerun(client: Client, entry: CommandEntry, args: Args): void
  /** Counts a call that waited and ended without running again; `error` is its error reply, or null. */
  ended(client: Client, error: string | null): void
  /** Sends the reply that a client waited for, unless the client turned replies off. */
  answer(client: Client, reply: Uint8Array): void
  /** Runs the requests that a client sent while it could not be served. */
  resume(client: Client): void
}
