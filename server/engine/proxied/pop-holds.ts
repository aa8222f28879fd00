/**
 * The hosts that get no jobs for a moment, because a proxy is about to close connections of theirs. When
 * Celery loses one connection it drops all, and would never read a job that another proxy was just passing
 * on.
 */
import type { Client } from '../../../shared/client/client.ts'
import type { CommandEntry } from '../../../shared/command/entry.ts'
import { hostOf } from '../../../shared/resp/proxy-resends.ts'
import type { Server } from '../server.ts'

/** The proxy renews a hold until it has closed; the worker has this time to notice. */
const HELD_MS = 500
/** Celery pops with BRPOP, through redis-py, which has given its name since version 5. */
const LIBRARY = /^(redis-py|$)/

export class PopHolds {
  private readonly server: Server
  private readonly ends = new Map<string, number>()

  constructor(server: Server) {
    this.server = server
  }

  add(hosts: readonly string[]): void {
    const now = this.server.keyspace.state.steadyNow
    for (const [host, end] of this.ends) if (end <= now) this.ends.delete(host)
    for (const host of hosts) this.ends.set(host, now + HELD_MS)
  }

  holds({ addr, libName }: Client, { name }: CommandEntry): boolean {
    if (this.ends.size === 0 || name !== 'brpop' || !LIBRARY.test(libName)) return false
    return (this.ends.get(hostOf(addr)) ?? 0) > this.server.keyspace.state.steadyNow
  }
}
