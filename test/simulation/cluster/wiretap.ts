/* Checks every packet that a node sends against all that were sent before, across restarts. */
import { type Header, hasSlot, type Packet, slotsIn } from '../../../server/cluster/bus/packet.ts'
import type { Cluster } from '../../../server/cluster/cluster.ts'
import type { Link } from '../../../server/cluster/core/state.ts'
import { demand } from '../checkers/violation.ts'

export class Wiretap {
  /** Slots that an operator has moved, or begun to. */
  readonly moved = new Set<number>()
  /** `node in epoch` for each candidacy. */
  private readonly elections = new Set<string>()
  /** By voter and epoch: the candidate. */
  private readonly votes = new Map<string, string>()
  /** By epoch: the claims that primaries have made with it. */
  private readonly claims = new Map<bigint, Header[]>()
  /** By node: the highest epoch that it has announced as a primary. */
  private readonly epochs = new Map<string, bigint>()

  listenTo({ bus, state }: Cluster): void {
    const send = bus.send.bind(bus)
    bus.send = (link: Link, packet: Packet): void => {
      const { header } = packet
      if (packet.type === 'auth-ack') this.voted(packet.header, link.node?.id ?? '')
      if (packet.type === 'auth-req')
        this.elections.add(`${packet.header.sender} in ${packet.header.currentEpoch}`)
      // Nothing that is announced is taken back, unless the disk has refused it.
      if (state.saving.retryAt !== null) this.epochs.delete(state.myself.id)
      else if (header !== null && header.primary === null && 'gossip' in packet) this.announced(header)
      if (header?.primary === null) this.claimed(header)
      send(link, packet)
    }
  }

  private voted({ sender, currentEpoch }: Header, candidate: string): void {
    const ballot = `${sender} in epoch ${currentEpoch}`
    demand(
      !this.votes.has(ballot),
      'one vote',
      () => `${ballot}: for ${this.votes.get(ballot)} and ${candidate}`,
    )
    this.votes.set(ballot, candidate)
  }

  private announced({ sender, configEpoch }: Header): void {
    const before = this.epochs.get(sender) ?? 0n
    demand(configEpoch >= before, 'saved first', () => `${sender} is back in ${configEpoch} from ${before}`)
    if (configEpoch > before) this.epochs.set(sender, configEpoch)
  }

  private claimed(header: Header): void {
    const { sender, configEpoch, slots } = header
    const earlier = this.claims.get(configEpoch) ?? []
    if (earlier.some(other => other.sender === sender && Buffer.compare(other.slots, slots) === 0)) return
    // The epoch of a move is taken without a vote, so an election may take the same one.
    const counts = (id: string): boolean =>
      this.moved.size === 0 || this.elections.has(`${id} in ${configEpoch}`)
    for (const other of earlier.filter(
      each => each.sender !== sender && counts(sender) && counts(each.sender),
    )) {
      const slot = slotsIn(slots).find(each => hasSlot(other.slots, each))
      demand(
        slot === undefined,
        'one owner',
        () => `${sender} and ${other.sender}: slot ${slot} in ${configEpoch}`,
      )
    }
    this.claims.set(configEpoch, [...earlier, header])
  }
}
