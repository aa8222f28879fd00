/**
 * The clients that wait in a command, for any reason: their deadlines, what can end every wait (CLIENT
 * UNBLOCK, a change of role, a lost connection), and the requests they sent meanwhile, which run at the end
 * of a turn. Each kind of wait is a subclass of `Wait`, whose owner calls `finish` when what the client waits
 * for is there: keys (`KeyWaits`), offsets that replicas or the disk reach (`OffsetWait`), or
 * the outcome of work elsewhere (`OutcomeWait`).
 */
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import { type Client, clientState } from '../../../shared/client/client.ts'
import { flagBit } from '../../../shared/command/entry.ts'
import type { Server } from '../server.ts'
import { Deadlines } from './deadlines.ts'
import { Dismissals } from './dismissals.ts'
import type { Runner, Wait } from './wait.ts'

const { blocked, closed, redirects } = clientState

const STATE_CHANGED =
  'UNBLOCKED force unblock from blocking operation, instance state changed (master -> replica?)'

/** Whether the client waits in a command that reads or writes keys. */
function usesKeys({ lastCommand }: Client): boolean {
  return lastCommand !== null && (lastCommand.flags & (flagBit.readonly | flagBit.write)) !== 0
}

export class Waiting {
  /** Asks for a turn in `ms`; set by the owner of the timer. */
  wakeIn: (ms: number) => void = () => {}
  /** The clients that got an element from a blocking pop, and have not waited for the next one yet. */
  readonly consumers = new Set<Client>()
  readonly dismissals: Dismissals
  private readonly server: Server
  private readonly runner: Runner
  private readonly byClient = new Map<Client, Wait>()
  private readonly deadlines = new Deadlines<Wait>()
  /** Clients whose wait has ended and whose further requests are still unread. */
  private freed: Client[] = []

  constructor(server: Server, runner: Runner) {
    this.dismissals = new Dismissals(server, client => this.abandon(client))
    this.server = server
    this.runner = runner
  }

  /** Number of waiting clients that have a deadline. */
  get timed(): number {
    return this.deadlines.size
  }

  /** The deadline of a wait that begins now and lasts `timeoutMs`; 0: for ever. */
  deadline(timeoutMs: number): number {
    return timeoutMs === 0 ? Number.POSITIVE_INFINITY : this.server.keyspace.state.now + timeoutMs
  }

  /** The client begins to wait: its command has not replied, and its further requests stay unread. */
  begin(wait: Wait): void {
    const { client, deadline } = wait
    client.set(blocked)
    this.byClient.set(client, wait)
    if (deadline === Number.POSITIVE_INFINITY) return
    this.deadlines.add(wait)
    if (this.deadlines.first() === wait) this.wakeIn(deadline - this.server.keyspace.state.now)
  }

  // Ends of waiting
  // ---------------------------------------------------------------------------------------------------------

  /** Ends a wait with its reply, in RESP; nothing is sent to a client whose connection is closed. */
  finish(wait: Wait, reply: string): void {
    this.end(wait, reply, null)
  }

  /** Ends a wait with an error. */
  fail(wait: Wait, error: string): void {
    this.end(wait, `-${error}\r\n`, error)
  }

  /** Ends a wait with a reply that shows no data, and so does not wait for a quorum as other late ones do. */
  report(wait: Wait, error: string | null, status = 'OK'): void {
    const { client } = wait
    const { hasMessages } = client
    if (error === null) this.finish(wait, `+${status}\r\n`)
    else this.fail(wait, error)
    client.hasMessages = hasMessages
  }

  private end(wait: Wait, reply: string, error: string | null): void {
    const { client } = wait
    if (this.byClient.get(client) !== wait) return
    this.forget(wait)
    client.clear(blocked)
    if (client.has(closed)) return
    this.runner.answer(client, latin1Bytes(reply))
    this.runner.ended(client, error)
    this.freed.push(client)
  }

  /** Ends a wait whose command has sent its own reply. */
  served(wait: Wait): void {
    this.forget(wait)
    this.freed.push(wait.client)
  }

  /** Ends a wait without a reply: the connection is closed, or about to be. */
  forget(wait: Wait): void {
    this.byClient.delete(wait.client)
    this.deadlines.remove(wait)
    wait.forget()
  }

  /**
   * CLIENT UNBLOCK: ends a wait as if its time were up, or with an error; false when the client is not in a
   * wait that can be unblocked.
   */
  unblock(client: Client, withError: boolean): boolean {
    const wait = this.byClient.get(client)
    const reply = wait?.timeoutReply() ?? null
    if (wait === undefined || reply === null) return false
    if (withError) this.fail(wait, 'UNBLOCKED client unblocked via CLIENT UNBLOCK')
    else this.finish(wait, reply)
    return true
  }

  /**
   * Called when the server becomes a replica of `primary` (`host:port`): waits can no longer be fulfilled.
   * Clients that accept redirection are redirected; all others get an error and are disconnected. The error
   * leaves at the end of the turn, so a client never gets it if CLIENT KILL follows in the same transaction,
   * as it does in a sentinel's.
   */
  refuseAll(primary: string, spared: (client: Client) => boolean): void {
    // The replies that these clients got earlier in this turn are sent first.
    if (this.byClient.size > 0) this.server.reply.spill()
    for (const wait of [...this.byClient.values()]) {
      const { client } = wait
      if (wait.timeoutReply() === null || spared(client)) continue
      if (client.has(redirects) && usesKeys(client)) {
        this.fail(wait, `REDIRECT ${primary}`)
        continue
      }
      this.fail(wait, STATE_CHANGED)
      this.dismissals.add(client)
    }
  }

  /** Forgets a closed connection. */
  disconnected(client: Client): void {
    this.abandon(client)
    this.dismissals.disconnected(client)
  }

  private abandon(client: Client): void {
    this.consumers.delete(client)
    const wait = this.byClient.get(client)
    if (wait !== undefined) this.forget(wait)
  }

  // The end of a turn
  // ---------------------------------------------------------------------------------------------------------

  /** Whether neither `endLate` nor `resume` has anything to do. */
  get idle(): boolean {
    return this.byClient.size === 0 && this.freed.length === 0 && this.dismissals.size === 0
  }

  /** Ends the waits whose deadline has passed. */
  endLate(): void {
    const { now } = this.server.keyspace.state
    for (let wait = this.deadlines.first(); wait !== null && wait.deadline <= now;) {
      this.finish(wait, wait.timeoutReply()!)
      wait = this.deadlines.first()
    }
  }

  /** Reads the requests that clients sent while they waited, and asks for a turn at the next deadline. */
  resume(): void {
    while (this.freed.length > 0) {
      const freed = this.freed
      this.freed = []
      for (const client of freed) this.runner.resume(client)
    }
    this.dismissals.work()
    const next = this.deadlines.first()
    if (next !== null) this.wakeIn(next.deadline - this.server.keyspace.state.now)
  }
}
