/* Checks every packet that a node sends against all that were sent before, across restarts. */
import type { Header, Packet } from '../../../server/cluster/bus/packet.ts'
import type { Link } from '../../../server/cluster/core/state.ts'
import { demand } from '../checkers/violation.ts'
import type { Machine } from '../world/machine.ts'
import { clusterOf } from './shards.ts'

export class Wiretap {
  /** By voter and epoch: the candidate. */
  private readonly votes = new Map<string, string>()
  /** By node: the highest epoch that it has announced as a primary. */
  private readonly epochs = new Map<string, bigint>()

  listenTo(server: Machine): void {
    const { bus, state } = clusterOf(server)
    const send = bus.send.bind(bus)
    bus.send = (link: Link, packet: Packet): void => {
      const { header } = packet
      if (packet.type === 'auth-ack') this.voted(packet.header, link.node?.id ?? '')
      // Nothing that is announced is taken back, unless the disk has refused it or the node was reset.
      if (state.members.size === 1) this.epochs.delete(state.myself.id)
      if (server.disk.refusals === 0 && header?.primary === null && 'gossip' in packet) this.announced(header)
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
}
