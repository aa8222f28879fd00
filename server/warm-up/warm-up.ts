/**
 * The first requests of a process are slow: each function they call is compiled, then interpreted, and
 * optimised only after some time. So a second server, with its own data, configuration, statistics and slow
 * log, serves a warm-up and is then discarded. The two servers share nothing but their code.
 * `schedule.ts` decides when this happens.
 */

import { type Viewed, viewedBuffer } from '../../shared/bytes/view.ts'
import type { Client } from '../../shared/client/client.ts'
import { NullTransport } from '../../shared/client/null-transport.ts'
import type { Clock } from '../../shared/ports/clock.ts'
import type { Engine } from '../engine/engine.ts'
import type { Server } from '../engine/server.ts'
import { type OfflineParts, offlineNode } from '../node/offline-node.ts'
import { type Words, warmUpRequests } from './requests.ts'
import { warmUpSnapshot } from './warm-up-snapshot.ts'

/** Longer than any request of the warm-up. */
const BUFFER_BYTES = 4096

export class WarmUp {
  /** The server that warms up. */
  readonly server: Server
  private readonly clock: Clock
  private readonly engine: Engine
  private readonly client: Client
  /**
   * Has the same type as the buffer that sockets read into: for another type V8 would have to optimise again.
   */
  private readonly received: Buffer & Viewed
  private readonly requests: Iterator<Words>

  constructor(parts: OfflineParts) {
    this.clock = parts.clock
    this.engine = offlineNode(parts).engine
    this.server = this.engine.server
    this.server.replicationLog.mode({ backlog: true })
    const place = '127.0.0.1:0'
    this.client = this.server.clients.add(new NullTransport(), place, place, false, parts.clock.wallMs())
    this.received = viewedBuffer(BUFFER_BYTES)
    this.requests = warmUpRequests(() => warmUpSnapshot(this.server))
  }

  /** Serves requests for about `budgetUs`; true when there are more. */
  slice(budgetUs: number): boolean {
    const untilUs = this.clock.monotonicUs() + budgetUs
    do {
      const { value, done } = this.requests.next()
      if (done === true) {
        this.forget()
        return false
      }
      this.serve(value)
    } while (this.clock.monotonicUs() < untilUs)
    return true
  }

  /** Each request is the only one of its turn, like that of a client who waits for each reply. */
  private serve(words: Words): void {
    const { engine, received } = this
    engine.turn(this.clock.wallUs() / 1000)
    engine.receive(this.client, received, write(words, received))
    engine.endTurn()
  }

  /** Frees the second server's memory. */
  private forget(): void {
    const { keyspace } = this.server
    keyspace.flushAll()
    while (keyspace.reclaim());
    keyspace.arena.pool.purge()
  }
}

/** Writes a request to the beginning of `bytes`; returns its length in bytes. */
function write(words: Words, bytes: Buffer): number {
  const bulks = words.map(word => `$${String(word).length}\r\n${word}\r\n`)
  return bytes.latin1Write(`*${words.length}\r\n${bulks.join('')}`)
}
