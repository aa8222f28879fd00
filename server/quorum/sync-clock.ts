/**
 * Notes in the checksum file up to which time of day this member's log is synced. After a loss of power, that
 * tells an operator from when writes may be missing (core/recovery.ts).
 */
import type { Server } from '../engine/server.ts'
import type { Witness } from './state-file.ts'

export class SyncClock {
  /** The end of the log at some time, in Unix seconds. It waits here until the file is synced that far. */
  private sample = { offset: -1, seconds: 0, isNoted: true }
  private readonly server: Server
  private readonly sumFile: Witness

  constructor(server: Server, sumFile: Witness) {
    this.server = server
    this.sumFile = sumFile
  }

  /** Called a few times a second. A member that is not intact may lack writes from before any time. */
  tick(isIntact: boolean): void {
    const { sample, sumFile } = this
    const { confirmation, keyspace, replicationLog } = this.server
    if (!isIntact) return void (this.sample = { offset: -1, seconds: 0, isNoted: true })
    if (!sample.isNoted && confirmation.synced >= sample.offset) {
      sample.isNoted = true
      if (sample.seconds !== sumFile.syncedUntil) sumFile.noteSynced(sample.seconds)
    }
    if (sample.isNoted && replicationLog.end !== sample.offset)
      this.sample = {
        offset: replicationLog.end,
        seconds: Math.floor(keyspace.state.now / 1000),
        isNoted: false,
      }
  }
}
