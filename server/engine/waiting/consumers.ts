/**
 * The clients that got an element from a blocking pop and have not asked for the next one yet. The element
 * then exists only in that client, which usually records it with a write: Celery adds the job to `unacked`,
 * and drops it if that fails. A handover waits for these clients (server/replication/draining.ts).
 */
import type { Client } from '../../../shared/client/client.ts'
import type { CommandEntry } from '../../../shared/command/entry.ts'

/** BLMOVE and XREADGROUP are not among them: they leave a record on the server. */
const BLOCKING_POPS = new Set(['blpop', 'brpop', 'blmpop', 'bzpopmin', 'bzpopmax', 'bzmpop'])
const POPS = new Set([...BLOCKING_POPS, 'lpop', 'rpop', 'lmpop', 'zpopmin', 'zpopmax', 'zmpop', 'spop'])

/** Whether the client's last command was a pop, blocking or not. */
export function hasPopped({ lastCommand }: Client): boolean {
  return lastCommand !== null && POPS.has(lastCommand.name)
}

export function isBlockingPop({ name }: CommandEntry): boolean {
  return BLOCKING_POPS.has(name)
}

export class Consumers {
  /** By `steadyNow`. */
  private readonly poppedAt: Map<Client, number>

  constructor() {
    this.poppedAt = new Map()
  }

  popped(client: Client, now: number): void {
    this.poppedAt.set(client, now)
  }

  /** The client asks for the next element, or is gone. Returns whether it had one. */
  done(client: Client): boolean {
    return this.poppedAt.delete(client)
  }

  /** When the latest of them got its element; -Infinity when there is none. */
  latest(): number {
    let latest = Number.NEGATIVE_INFINITY
    for (const at of this.poppedAt.values()) latest = Math.max(latest, at)
    return latest
  }
}
