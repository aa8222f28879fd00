/** Gives the core's links their connections, and counts what passes. */
import { REFUSED } from '../../../shared/ports/dial.ts'
import type { Accepted } from '../../../shared/ports/network.ts'
import type { Transport } from '../../../shared/ports/transport.ts'
import type { ClusterState, Link } from '../core/state.ts'
import type { Event } from '../core/step.ts'
import { ipOf } from '../names.ts'
import type { ClusterWorld } from '../world.ts'
import { BusConnection } from './connection.ts'
import { encode } from './encode.ts'
import { BusGuard } from './guard.ts'
import { encodeLogin } from './login.ts'
import { HeaderAt, HoldfastFlag, PACKET_TYPES, type Packet, type PacketType } from './packet.ts'

/** A peer that is refused dials again ten times a second. */
const WARN_EVERY_MS = 10_000

export class Bus {
  readonly sent = new Map<PacketType, number>()
  readonly received = new Map<PacketType, number>()
  /** Number of links that were closed at `cluster-link-sendbuf-limit`. */
  overflows = 0
  /** DEBUG DROP-CLUSTER-PACKET-FILTER: the number of a type; -1 for none, -2 for all. */
  droppedType = -1
  /** DEBUG CLOSE-CLUSTER-LINK-ON-PACKET-DROP. */
  closesOnDrop = false
  readonly guard: BusGuard
  private readonly world: ClusterWorld
  private readonly report: (event: Event) => void
  private readonly connections = new Map<Link, BusConnection>()
  /** A packet that goes to many nodes is encoded once. */
  private readonly encoded = new WeakMap<Packet, Buffer>()
  private warnedAt = Number.NEGATIVE_INFINITY

  constructor(state: ClusterState, world: ClusterWorld, report: (event: Event) => void) {
    this.world = world
    this.report = report
    this.guard = new BusGuard(state, world, {
      say: (link, login) => this.connections.get(link)?.sendAtOnce(encodeLogin(login)),
      pass: (link, packet) => report({ kind: 'packet', link, packet }),
      kill: link => this.kill(link),
      warn: text => this.warn(text),
    })
  }

  get connectionCount(): number {
    return this.connections.size
  }

  get memory(): number {
    return this.connections.values().reduce((sum, { memory }) => sum + memory, 0)
  }

  unsent(link: Link): number {
    return this.connections.get(link)?.unsent ?? 0
  }

  resetStats(): void {
    this.sent.clear()
    this.received.clear()
    this.overflows = 0
  }

  accept(link: Link, socket: Accepted): void {
    const connection = this.add(link, socket)
    link.peerIp = ipOf(socket.addr)
    link.localIp = ipOf(socket.laddr)
    this.report({ kind: 'accepted', link })
    connection.begin(this.world.secret(), false, this.world.random)
    socket.open({ data: (chunk, n) => connection.read(chunk, n), closed: () => this.closed(link, null) })
  }

  dial(link: Link, host: string, port: number): void {
    const transport = this.world.dial(host, port, {
      opened: (_, addr, laddr) => {
        link.peerIp = ipOf(addr)
        link.localIp = ipOf(laddr)
        if (!this.connections.has(link)) return
        if (this.world.passwords.areOffered()) connection.hold()
        connection.begin(this.world.secret(), true, this.world.random)
      },
      data: (chunk, n) => connection.read(chunk, n),
      closed: reason => {
        if (reason !== null)
          this.world.log.verbose(`Connection with the node at ${host}:${port} failed: ${reason}`)
        this.closed(link, reason)
      },
    })
    const connection = this.add(link, transport)
  }

  send(link: Link, packet: Packet): void {
    const connection = this.connections.get(link)
    if (connection === undefined) return
    const limit = this.world.sendLimit()
    if (limit > 0 && connection.unsent > limit) return this.overflow(link, connection)
    let bytes = this.encoded.get(packet)
    if (bytes === undefined) this.encoded.set(packet, (bytes = encode(packet)))
    if ('gossip' in packet && this.world.passwords.areOffered())
      bytes[HeaderAt.holdfastFlags]! |= HoldfastFlag.guarded
    if ('channel' in packet) connection.enqueue(bytes)
    else if (packet.type === 'ping' || packet.type === 'meet') connection.greet(bytes)
    else connection.send(bytes)
    count(this.sent, packet.type)
  }

  /** No event follows. */
  close(link: Link): void {
    this.connections.get(link)?.close()
    this.connections.delete(link)
    this.guard.closed(link)
  }

  /** Like `close`, for a link that the core still has: it is told soon. */
  kill(link: Link): void {
    this.close(link)
    this.world.timers.soon(() => this.report({ kind: 'closed', link, wasRefused: false }))
  }

  closeAll(): void {
    for (const link of this.connections.keys()) this.close(link)
  }

  /** Logs why a peer is turned away. */
  warn(text: string): void {
    const { world } = this
    if (world.now() - this.warnedAt < WARN_EVERY_MS) return world.log.verbose(text)
    this.warnedAt = world.now()
    world.log.warning(text)
  }

  private add(link: Link, transport: Transport): BusConnection {
    const connection: BusConnection = new BusConnection(
      transport,
      {
        ready: () => link.isInbound || this.report({ kind: 'opened', link }),
        packet: packet => {
          count(this.received, packet.type)
          const isDropped = this.droppedType === -2 || PACKET_TYPES[this.droppedType] === packet.type
          if (!isDropped) this.guard.receive(link, packet)
          else if (this.closesOnDrop) this.kill(link)
        },
        login: login => this.guard.hear(link, login, connection.isHolding),
        refused: reason => this.warn(`Closing the cluster bus link with ${link.peerIp}: ${reason}.`),
        publicationMax: () => (link.node === null ? 0 : this.world.publicationMax()),
      },
      this.world.timers,
    )
    this.connections.set(link, connection)
    return connection
  }

  private overflow(link: Link, connection: BusConnection): void {
    this.overflows++
    this.world.log.warning(
      `Freeing cluster link(${link.isInbound ? 'from' : 'to'} node ${link.node?.id ?? ''}, used memory: ` +
        `${connection.unsent}) due to exceeding send buffer memory limit.`,
    )
    this.kill(link)
  }

  private closed(link: Link, reason: string | null): void {
    if (!this.connections.has(link)) return
    this.close(link)
    this.report({ kind: 'closed', link, wasRefused: reason === REFUSED })
  }
}

function count(counts: Map<PacketType, number>, type: PacketType): void {
  counts.set(type, (counts.get(type) ?? 0) + 1)
}
