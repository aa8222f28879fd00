/**
 * What this server holds for its sync set: how much of the leader's stream it may confirm, and whether after
 * a restart it still has all that it confirmed.
 *
 * A member confirms a write that is only in its memory, crashes, and restarts without it. If it then voted as
 * one that has everything, a majority could elect a leader without a committed write. So the state file has
 * the level at which we confirm (memory, written, synced), and never claims more than is true: a higher level
 * is saved when everything confirmed so far has it, a lower one before anything is confirmed at it.
 */
import type { Server } from '../engine/server.ts'
import type { History } from '../replication/history.ts'
import { Level, type MemberState, type StateFile } from './state-file.ts'

/** One leader's time: its epoch, and its stream. */
export interface Term {
  readonly epoch: number
  readonly replid: string
  /** The data counts from this offset on: the epoch's first entry, or all that we may have confirmed. */
  readonly from: number
}

const EARLIER_EPOCHS_MAX = 8

export class Durability {
  /** The offset that was last confirmed; -1: none in this process, or since the data was replaced. */
  private confirmed = -1
  private closed = false
  private readonly server: Server
  private readonly history: History
  private readonly file: StateFile
  private readonly bootId: string

  constructor(server: Server, history: History, file: StateFile, bootId: string) {
    this.server = server
    this.history = history
    this.file = file
    this.bootId = bootId
  }

  /** Whether this server may answer for its data in an election. */
  get intact(): boolean {
    const { intact, rival } = this.file.state
    return intact && rival === undefined && this.history.known && !this.server.loading
  }

  /**
   * The latest epoch whose first entry the data has. A leader is elected, saves its epoch, and loses its
   * power and most of its file: by the saved epoch it would pass for the member with the latest data, and an
   * operator who accepts the loss would replace the others' data by its own.
   */
  get dataEpoch(): number {
    const { intact, dataEpoch } = this.file.state
    if (intact) return dataEpoch
    const { committed } = this.server.replicationLog
    return this.milestones().findLast(({ offset }) => offset <= committed)?.epoch ?? Math.min(dataEpoch, 1)
  }

  private milestones(): NonNullable<MemberState['earlierData']> {
    const { dataEpoch, dataOffset, earlierData = [] } = this.file.state
    return dataEpoch === 0 ? [] : [...earlierData, { epoch: dataEpoch, offset: dataOffset }]
  }

  /** The data is loaded, from the RDB file if `isSnapshot`: finds out what has survived. */
  restore(isPrimary: boolean, isSnapshot: boolean): void {
    const { file, history, server } = this
    const intact = file.state.intact && this.survived(file.state, isSnapshot)
    // Without a place in another history the data is the start of a new one, which others can copy.
    if (intact) history.known = true
    else if (file.state.intact) {
      server.logger.warning(
        'Quorum: this server may have lost writes that it had confirmed. It does not count in elections ' +
          'until it has caught up with a primary.',
      )
    }
    // We were the primary, have restarted with all our data, and have promised no later epoch. So our data is
    // still that epoch's stream, and our replicas can continue without a full sync.
    const { epoch, dataEpoch, replid } = file.state
    if (intact && isPrimary && epoch === dataEpoch) history.continueFrom(replid, server.replicationLog.end)
    file.save({ intact, bootId: this.bootId, closedAt: -1, level: this.wanted() })
  }

  private survived({ closedAt, level, bootId, dataOffset }: MemberState, isSnapshot: boolean): boolean {
    const { confirmation, divergence, replicationLog, skippedKeys } = this.server
    const { end } = replicationLog
    if (divergence.command !== null || skippedKeys > 0) return false
    if (closedAt >= 0) return closedAt === end
    // A snapshot that was loaded for lack of an append only file is older, or of other data.
    if (!confirmation.file.enabled || isSnapshot || end < dataOffset) return false
    // What was written survives the process, but not the operating system.
    return level === Level.synced || (level === Level.written && bootId !== '' && bootId === this.bootId)
  }

  /** The process ends, and its files are complete. */
  close(): void {
    this.closed = true
    if (this.intact) this.file.save({ closedAt: this.server.replicationLog.end })
  }

  /** A full sync has replaced the data, and with it the meaning of offsets. */
  replaced(): void {
    this.confirmed = -1
  }

  /** The level of what is confirmed now. */
  get level(): Level {
    return Math.max(this.wanted(), this.file.state.level) as Level
  }

  private wanted(): Level {
    const { file } = this.server.confirmation
    const { set, level } = this.file.state
    if (!file.enabled) return Level.memory
    if (set?.mode === 'fsync') return Level.synced
    // A file that was just switched on has no base yet; writes do not wait for that.
    const beginning = file.progress === null && level === Level.memory && this.confirmed >= 0
    return beginning || file.suspect ? Level.memory : Level.written
  }

  private offsetAt(level: Level): number {
    const { confirmation, replicationLog } = this.server
    if (level === Level.synced) return confirmation.synced
    return level === Level.written ? (confirmation.file.progress?.offset ?? -1) : replicationLog.committed
  }

  /** Saves what has to be saved before `confirm` can go on. Not to be called while a command runs. */
  settle(term: Term): void {
    const { file } = this
    if (!this.follows(term) || file.failure !== null) return
    const level = this.wanted()
    const held = this.offsetAt(level)
    const { state } = file
    const counts = state.intact && state.dataEpoch === term.epoch
    if (!counts && held >= term.from) {
      file.save({
        intact: true,
        dataEpoch: term.epoch,
        replid: term.replid,
        dataOffset: term.from,
        earlierData: this.milestones().slice(-EARLIER_EPOCHS_MAX),
        level,
      })
    } else if (level < state.level || (level > state.level && held >= this.confirmed && held >= 0)) {
      file.save({ level })
    }
  }

  /** The offset up to which we have that stream, at `level`; -1 while we do not count. */
  confirm(term: Term): number {
    const { state, failure } = this.file
    if (!this.follows(term) || failure !== null) return -1
    if (!state.intact || state.dataEpoch !== term.epoch) return -1
    const offset = this.offsetAt(this.level)
    this.confirmed = Math.max(this.confirmed, offset)
    return offset
  }

  private follows({ epoch, replid }: Term): boolean {
    const { history } = this
    return !this.closed && this.file.state.epoch === epoch && history.known && history.id === replid
  }
}
