/**
 * Logs when a new leader's log lacks writes that this member had. That is usual for uncommitted writes. If
 * they were committed, a voter's whole directory must have gone back in time while this member was away, and
 * it is reported as damage. The last known commit offset is kept in the checksum file of the append only
 * file.
 */
import type { Server } from '../engine/server.ts'
import type { KnownCommit } from '../persistence/aof/checksums.ts'
import { epochHistoryOf } from './core/epoch-history.ts'
import type { EpochStart, MemberState } from './core/member-state.ts'
import type { Heartbeat } from './messages.ts'
import type { Witness } from './state-file.ts'
import { governs } from './sync-set.ts'

/** The checksum file has little room. */
const ID_CHARS = 8

export class LostWrites {
  /** The last leader's table. Ours lacks the epochs that a full sync has skipped. */
  private heard: { readonly replid: string; readonly epochs: readonly EpochStart[] } | null = null
  /** The end of our log in the stream of the known commit offset. */
  private end = -1
  private readonly server: Server
  private readonly sumFile: Witness

  constructor(server: Server, sumFile: Witness) {
    this.server = server
    this.sumFile = sumFile
  }

  hear({ milestones, replid }: Heartbeat): void {
    if (milestones !== undefined) this.heard = { replid, epochs: milestones }
  }

  /** At the start, and then a few times a second with the replication ID of our log. */
  review(state: MemberState, stream: string = state.replid): void {
    const { confirmation, replicationLog } = this.server
    const { dataEpoch, intact, replid, set } = state
    if (!governs(set)) return
    const setId = set.id.slice(0, ID_CHARS)
    const known = this.sumFile.commit?.[0] === setId ? this.sumFile.commit : undefined
    // Until our log has reached the new epoch, that leader may still be replaced by one that has our writes.
    if (!intact || stream !== replid) return
    const isSame = known?.[1] === dataEpoch && replid.startsWith(known[2])
    // The streams are compared, not the epochs: in a site that has just become active, one epoch number can
    // stand for two streams.
    if (known !== undefined && !replid.startsWith(known[2])) this.compare(known, state)
    const offset = Math.max(confirmation.commit.offset, isSame ? known[3] : -1)
    if (!isSame || offset > known[3])
      this.sumFile.noteCommit([setId, dataEpoch, replid.slice(0, ID_CHARS), offset])
    this.end = replicationLog.committed
  }

  private compare([, epoch, stream, commit]: KnownCommit, state: MemberState): void {
    const { damage, logger } = this.server
    const ours = { epoch: state.dataEpoch, offset: state.dataOffset, replid: state.replid }
    const heard = this.heard?.replid === state.replid ? this.heard.epochs : []
    const next = [...heard, ...epochHistoryOf(state), ours].find(
      each => each.epoch >= epoch && each.replid?.startsWith(stream) === false,
    )
    if (next === undefined || next.offset >= Math.max(commit, this.end)) return
    const what = `Quorum: epoch ${next.epoch} has gone on from offset ${next.offset}, without the writes`
    if (next.offset >= commit)
      return logger.warning(`${what} up to ${this.end} that this server had. None was known to be committed.`)
    damage.count++
    logger.warning(
      `${what} up to ${commit}. Confirmed writes are lost: the directory of another member must have ` +
        'returned to an older state.',
    )
  }
}
