/**
 * Under load the members are megabytes apart. The leader dies, and the member that is behind asks the new one
 * for bytes that have left its backlog: it needs a full sync, during which a set of three confirms nothing.
 * So every member keeps the part of the log that another may still lack, however small the backlog.
 */

import type { Server } from '../engine/server.ts'
import type { LogReader } from '../log/command-log.ts'

export class Retention implements LogReader {
  /** -1 while nothing is kept. */
  offset = -1
  private readonly server: Server

  constructor(server: Server) {
    this.server = server
  }

  /** Nothing before that offset is needed any more. No more is kept than a replica may be behind. */
  keepFrom(needed: number): void {
    const { replicationLog: log, settings } = this.server
    const { hardBytes } = settings.replicaLimit
    const earliest = hardBytes === 0 ? 0 : log.end - hardBytes - settings.protoMaxBulkLen
    const before = this.offset
    this.offset = Math.min(log.end, Math.max(before, needed, earliest, log.start))
    if (before < 0) log.addReader(this)
    else log.readerStepped(this, this.offset - before)
  }

  end(): void {
    const { replicationLog } = this.server
    if (this.offset < 0) return
    replicationLog.removeReader(this, this.offset)
    this.offset = -1
  }
}
