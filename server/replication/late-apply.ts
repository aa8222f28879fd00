/**
 * A member confirms a write as soon as its file has it, and applies it afterwards, as in Raft. So the primary
 * does not wait for the command to run, and the replica runs many in one turn.
 *
 * The log is then ahead of the data, but only between turns: each turn first applies what is owed. Votes,
 * snapshots, checks, promotions and all requests need a turn, so none of them sees the difference.
 */
import { copyBytes } from '../../shared/bytes/copy.ts'
import { viewedBuffer } from '../../shared/bytes/view.ts'
import { Readers } from '../log/commit.ts'
import { PlainWrites } from './plain-writes.ts'
import type { StreamApplier } from './stream-applier.ts'
import type { Wiring } from './wiring.ts'

/** A longer read has so many writes that a turn of its own costs little. */
const READ_MAX = 4096
/** With so many bytes owed, a turn begins. */
const OWED_BYTES = 8192

export class LateApply {
  /** They are in the log, and have not been applied. */
  owedBytes = 0
  private readonly owed = viewedBuffer(OWED_BYTES + READ_MAX)
  /** Whether `isAllowed` was true after that turn. Only turns change what it depends on. */
  private allowedAfter = -1
  private readonly wiring: Wiring
  private readonly applier: StreamApplier
  private readonly writes: PlainWrites
  private readonly isLinkFree: () => boolean

  /** `isLinkFree`: nothing holds the stream back, and no replica of ours waits for it. */
  constructor(wiring: Wiring, applier: StreamApplier, isLinkFree: () => boolean) {
    this.wiring = wiring
    this.applier = applier
    this.writes = new PlainWrites(wiring.engine.commands)
    this.isLinkFree = isLinkFree
  }

  /** Logs, writes and confirms `chunk[0, n)` between turns. Returns false if it needs a turn instead. */
  take(chunk: Uint8Array, n: number): boolean {
    const { server, world } = this.wiring
    const { confirmation, replicationLog: log } = server
    if (n > READ_MAX || (this.allowedAfter !== world.turnCount && !this.isAllowed)) return false
    this.allowedAfter = world.turnCount
    if (!this.writes.areWhole(chunk, n)) return false
    copyBytes(chunk, 0, this.owed, this.owedBytes, n)
    this.owedBytes += n
    log.append(chunk, 0, n)
    world.beforeTurn(this.apply)
    confirmation.file.writeNow()
    // While the disk is busy, another thread has to write.
    if (this.owedBytes > OWED_BYTES || confirmation.file.progress?.written !== log.end) this.wiring.wake()
    return true
  }

  private get isAllowed(): boolean {
    const { consensus, server } = this.wiring
    const { confirmation, divergence } = server
    if (!consensus.governs || !this.isLinkFree() || server.busy !== null) return false
    if (this.applier.received !== server.replicationLog.end || this.hasAudience) return false
    // A sync takes far longer than the command, and needs a turn.
    if (confirmation.quorumSyncs || server.settings.appendfsync === 'always') return false
    if (confirmation.file.progress === null || confirmation.failing) return false
    // A write that fails here is in the file already, so a panic would recur at every start.
    return divergence.command === null && !divergence.panics('primary') && !divergence.panics('file')
  }

  /** Whether a client would notice the delay. */
  private get hasAudience(): boolean {
    const { engine, server } = this.wiring
    if (server.confirmation.commit.readers !== Readers.none || !engine.waiting.idle) return true
    return server.monitors.size > 0 || server.settings.notifyKeyspaceEvents !== '' || server.tracking.size > 0
  }

  private readonly apply = (): void => {
    const n = this.owedBytes
    this.owedBytes = 0
    this.applier.feedLogged(this.owed, n)
    this.wiring.wake()
  }
}
