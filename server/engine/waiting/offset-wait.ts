/**
 * A client that blocks in WAIT or WAITAOF until enough replicas, and our own disk, have what was written.
 *
 * Departs from Redis: it waits for all writes that were logged before its request, not only its own. That
 * needs no field per client, and can only wait for more. Without a log there is nothing to wait for.
 */
import type { Confirmation, OffsetWaiter } from '../../log/confirmation.ts'
import type { ServerContext } from '../context.ts'
import { Wait } from './wait.ts'
import type { Waiting } from './waiting.ts'

export const NO_LOCAL_AOF = 'ERR WAITAOF cannot be used when numlocal is set but appendonly is disabled.'

export class OffsetWait extends Wait implements OffsetWaiter {
  readonly offset: number
  readonly local: boolean
  readonly replicas: number
  /** True for WAITAOF. */
  readonly synced: boolean
  private readonly confirmation: Confirmation
  private readonly waiting: Waiting

  /** Blocks the client for at most `timeoutMs`, 0 for ever. */
  static begin(ctx: ServerContext, demand: Demand, timeoutMs: number): void {
    const wait = new OffsetWait(ctx, demand, timeoutMs)
    wait.confirmation.waiters.add(wait)
    wait.waiting.begin(wait)
  }

  private constructor(
    { client, server, engine: { waiting } }: ServerContext,
    demand: Demand,
    timeoutMs: number,
  ) {
    super(client, waiting.deadline(timeoutMs))
    this.offset = server.replicationLog.writesEnd
    this.local = demand.local
    this.replicas = demand.replicas
    this.synced = demand.synced
    this.confirmation = server.confirmation
    this.waiting = waiting
  }

  settle(reached: boolean): void {
    if (reached) this.waiting.finish(this, this.timeoutReply())
    else this.waiting.fail(this, NO_LOCAL_AOF)
    this.client.drain()
  }

  /** The numbers reached so far. */
  timeoutReply(): string {
    const { confirmation, offset, synced } = this
    const count = `:${confirmation.replicasWith(offset, synced)}\r\n`
    return synced ? `*2\r\n:${confirmation.synced >= offset ? 1 : 0}\r\n${count}` : count
  }

  forget(): void {
    this.confirmation.waiters.delete(this)
  }
}

type Demand = Pick<OffsetWaiter, 'local' | 'replicas' | 'synced'>
