/**
 * The transaction of the log that holds writes of proxies' sessions, and ends with the one trailer that has
 * their replies. The sessions in one read from a trunk take turns in it. Between two of them it is *vacant*,
 * and whatever else wants to run has to close it first.
 */
import { assert } from '../../../shared/bytes/assert.ts'
import { ByteQueue } from '../../../shared/bytes/byte-queue.ts'
import { writeInteger } from '../../../shared/bytes/integer.ts'
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import { viewedBuffer, withView } from '../../../shared/bytes/view.ts'
import type { Client } from '../../../shared/client/client.ts'
import { PREFIXES } from '../../log/control-records.ts'
import { addFingerprints, addItem, type Replies } from '../../log/session-table.ts'
import type { Propagation } from '../propagation.ts'
import type { Server } from '../server.ts'

/** A replica applies a transaction in one step, so a batch ends at this size. */
export const BATCH_BYTES: number = 64 * 1024

const HEAD = viewedBuffer(64)
const LENGTH_AT = HEAD.write('*2\r\n$4\r\nPING\r\n$')
const AFTER_LENGTH = withView(latin1Bytes(`\r\n${PREFIXES.proxy}`))

export class Batch {
  /** Set while the bytes of a trunk are delivered. */
  isShared = false
  private isVacant = false
  private readonly server: Server
  private readonly propagation: Propagation
  /** Those of the trailer. */
  private readonly items = new ByteQueue()
  /** The clients that have added to the log, and have left. */
  private readonly writers: Client[] = []

  constructor(server: Server, propagation: Propagation) {
    this.server = server
    this.propagation = propagation
  }

  get hasWriters(): boolean {
    return this.writers.length > 0
  }

  get isFull(): boolean {
    const { committed, end } = this.server.replicationLog
    return end - committed + this.items.end > BATCH_BYTES
  }

  /** A session is about to write. False if a transaction is in use: its own, or a suspended script's. */
  enter(): boolean {
    const { propagation, server } = this
    if (!this.isVacant) {
      if (propagation.inTransaction) return false
      server.confirmation.commit.changes?.stamp(server.replicationLog.end)
      propagation.beginBatch()
    }
    this.isVacant = false
    return true
  }

  /** @param writer null if the session has logged nothing */
  leave(writer: Client | null): void {
    assert(!this.isVacant && this.propagation.inTransaction, 'one session at a time is in a batch')
    this.isVacant = true
    if (writer !== null) this.writers.push(writer)
  }

  /** Does nothing unless it is vacant. */
  close(): void {
    if (!this.isVacant) return
    this.isVacant = false
    this.logTrailer()
    this.propagation.commit()
    while (this.writers.length > 0) this.writers.pop()!.logged = this.server.replicationLog.end
  }

  /** Adds the first `size` bytes of a session's replies to the trailer, and to our own table. */
  add(
    id: string,
    acked: number,
    replies: Replies | null,
    size: number,
    fingerprints: readonly number[] = [],
  ): void {
    const { items } = this
    const { replicationLog, sessionTable } = this.server
    assert(size === 0 || this.propagation.inTransaction, 'replies are one transaction with their writes')
    const at = items.end
    addItem(items, id, replicationLog.end, acked, replies?.first ?? 0, size)
    if (replies !== null) items.append(replies.bytes.buf, replies.bytes.start, replies.bytes.start + size)
    if (fingerprints.length > 0) addFingerprints(items, replicationLog.end, fingerprints)
    sessionTable.apply(items.buf, at, items.end, id)
  }

  logTrailer(): void {
    const { items } = this
    const { replicationLog } = this.server
    if (items.end === 0) return
    replicationLog.append(HEAD, 0, writeInteger(HEAD, LENGTH_AT, PREFIXES.proxy.length + items.end))
    replicationLog.append(AFTER_LENGTH, 0, AFTER_LENGTH.length)
    items.append(AFTER_LENGTH, 0, 2)
    replicationLog.append(items.buf, 0, items.end)
    items.drop(items.end)
  }
}
