/** What a replica tells its primary about its archiving; `appointment.ts` and `copies.ts` have the forms. */
import { encodeRequest } from '../../shared/resp/request.ts'
import type { Progress } from '../log/backup-notes.ts'
import { REPORT_MS, reportText } from './appointment.ts'
import type { Archiver, ArchiverParts } from './archiver.ts'
import { copyReport } from './copies.ts'
import { NO_UPKEEP } from './status.ts'

type Parts = Pick<ArchiverParts, 'engine' | 'held' | 'replication' | 'turns'>

/** Local writes, evictions and skipped keys would make a replica's data differ from the primary's. */
export function isExactCopy({ engine: { server }, replication }: Parts): boolean {
  const isFaithful = server.store.bool('replica-read-only') && server.store.bool('replica-ignore-maxmemory')
  return !replication.isReplica() || (isFaithful && server.skippedKeys === 0)
}

/** With quorum writes only committed log may be stored, so a replica must be told the commit offset. */
export function isFitToArchive(parts: Parts): boolean {
  const { engine, held } = parts
  return isExactCopy(parts) && (!held.last?.needsQuorum || engine.server.confirmation.commit.isEnforced)
}

export class Reporter {
  private readonly parts: Parts
  private last = { text: '', at: 0, replid: '' }

  constructor(parts: Parts) {
    this.parts = parts
  }

  /** The primary thereby learns that this replica can archive to the store. */
  offer(name: string, archiver: Archiver | null, known: Progress | null): void {
    const { held } = this.parts
    if (held.last === undefined) return
    // We report only the problem of the running archiver. `troubles.problem` lasts until there is progress,
    // and the primary could dismiss us for it before our first snapshot is stored.
    const { uploaded = -1, progress = known, problem = '', upkeep = NO_UPKEEP } = archiver ?? {}
    this.send(reportText({ name, heldFrom: held.offset, uploaded, progress, problem, upkeep }))
  }

  /** @param archived the offset up to which the history on our disk can be restored */
  tellOfCopy(archived: number | null): void {
    this.send(copyReport(archived === null ? 0 : this.parts.held.markAfter(archived - 1)!.timeMs))
  }

  private send(text: string): void {
    const { replication, turns } = this.parts
    if (!isFitToArchive(this.parts) || !replication.linkUp()) return
    const { id: replid } = replication.history
    const isKnown = text === this.last.text && replid === this.last.replid
    if (isKnown && turns.nowMs() - this.last.at < REPORT_MS) return
    this.last = { text, at: turns.nowMs(), replid }
    replication.link.send(encodeRequest(['REPLCONF', 'ACK', text]))
  }
}
