/**
 * The REPLCONF ACK of a member, at the leader. A member sends one for each write, and nearly always only its
 * offsets have changed. Such a repetition needs neither the engine nor a turn, which would cost several times
 * as much as the confirmation itself. Any other ACK passes the engine, and becomes the new pattern.
 */
import type { Args } from '../../shared/resp/args.ts'
import { Repetition } from '../../shared/resp/repeated-request.ts'
import { Readers } from '../log/commit.ts'
import type { ReplicaPeer } from '../replication/replica-peer.ts'
import type { Level } from './core/member-state.ts'
import type { Quorum } from './quorum.ts'

export class MemberAck {
  private readonly quorum: Quorum
  private readonly peer: ReplicaPeer
  private readonly hasReaders: boolean
  private readonly event: {
    readonly type: 'confirmation'
    readonly id: string
    readonly feed: number
    readonly epoch: number
    offset: number
    readonly level: Level
    readonly waiting: boolean
  }
  private readonly repetition: Repetition | null

  /**
   * `offsets` are the indexes of the words after ACK, FACK if it has that, and RECEIVED; none without the
   * last.
   */
  constructor(quorum: Quorum, peer: ReplicaPeer, args: Args, offsets: number[]) {
    const at = args.argc - 6
    const readers = args.integer(at + 5)
    this.quorum = quorum
    this.peer = peer
    this.hasReaders = readers !== Readers.none
    this.event = {
      type: 'confirmation',
      id: args.text(at + 1, 40),
      feed: peer.client.id,
      epoch: args.integer(at + 2),
      offset: args.integer(at + 3),
      level: args.integer(at + 4) as Level,
      waiting: readers === Readers.waiting,
    }
    const isRepeatable = offsets.length > 0 && args.end > args.start
    this.repetition = isRepeatable ? new Repetition(args, [...offsets, at + 3]) : null
  }

  /** Passes its confirmation to the leader. */
  confirm(): void {
    const { event, peer, quorum } = this
    quorum.replication.primary.feeder.spares.confirmed(peer, event.offset, this.hasReaders)
    quorum.handle(event)
  }

  /** Takes `chunk[0, n)` if it repeats this ACK; otherwise the engine has to. It may run outside a turn. */
  takeRepeated(chunk: Uint8Array, n: number): boolean {
    const { peer, quorum, repetition } = this
    const { client } = peer
    const { replication, server } = quorum
    if (repetition === null || !repetition.matches(chunk, n) || quorum.leader === null) return false
    // The bytes could be the rest of another request, and the member's user may have lost its rights.
    if (!replication.wiring.engine.isBetweenRequests(client) || !peer.knowsQuorum) return false
    const { numbers } = repetition
    client.bytesIn += n
    client.lastInteraction = server.keyspace.state.now
    client.commandsRun++
    server.stats.netIn += n
    const last = numbers.length - 1
    replication.primary.acknowledge(peer, numbers[0]!, peer.hasFile ? numbers[1]! : 0, numbers[last - 1]!)
    this.event.offset = numbers[last]!
    this.confirm()
    return true
  }
}
