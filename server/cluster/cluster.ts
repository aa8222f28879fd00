/**
 * One node of a cluster: runs the core, carries out its actions, and is what commands see of both.
 *
 * A server without `cluster-enabled` never loads this file, so everything outside this folder imports only
 * its type.
 */
import type { Accepted } from '../../shared/ports/network.ts'
import { Bus } from './bus/bus.ts'
import { HoldfastFlag, type Publication } from './bus/packet.ts'
import { wallTime } from './core/describe.ts'
import { failureReports } from './core/detection.ts'
import { load } from './core/load.ts'
import type { Options } from './core/options.ts'
import { publish, sendHeartbeat } from './core/packets.ts'
import { receive } from './core/receive.ts'
import type { Request } from './core/requests.ts'
import { type Action, ClusterState, type GossipNode, Link } from './core/state.ts'
import { advanceTo, configure, type Event, step } from './core/step.ts'
import { ID_LENGTH } from './names.ts'
import { formatNodesFile, type NodesFile } from './nodes-file.ts'
import { clusterInfo, clusterNodes } from './reports.ts'
import type { OwnedRange, Topology } from './topology.ts'
import type { ClusterWorld } from './world.ts'

/** The most connections at a time from nodes that we do not know. */
const STRANGERS_MAX = 256

export class Cluster {
  /** For reading: only `step` changes it. */
  readonly state: Readonly<ClusterState>
  readonly topology: Topology<GossipNode>
  readonly bus: Bus
  /** Called after each step, outside a turn. */
  readonly onStep: (() => void)[] = []
  /** Before `load`: the reminders that have come, by their senders (`core/reminders.ts`). */
  readonly reminders: Map<string, string> = new Map()
  /** Until `load`, the core does not run, and callers are asked for reminders. */
  isLost = false
  private readonly world: ClusterWorld
  private readonly createTimes = new WeakMap<Link, number>()
  private awaitingSave: { readonly change: number; done(failure: string | null): void }[] = []

  constructor(options: Options, world: ClusterWorld) {
    this.world = world
    this.state = new ClusterState(world.random.hex(ID_LENGTH), options, world, world.now())
    this.topology = this.state.topology
    this.bus = new Bus(this.state, world, event => this.handle(event))
    configure(this.state, options)
  }

  /**
   * Before the first event. The caller saves the result at once.
   * @throws CorruptNodesFile
   */
  load(file: NodesFile | null): void {
    const { state } = this
    if (this.isLost) {
      this.isLost = false
      this.reminders.clear()
      this.bus.closeAll()
      state.links.clear()
      advanceTo(state, this.world.now())
    }
    if (file !== null) load(state, file)
    configure(state, state.options)
    state.saving.settled = state.saving.latest
  }

  /** Returns the error for a request that has failed, or null. */
  handle(event: Event): string | null {
    const { state, world } = this
    if (this.isLost) return this.handleLost(event)
    if (event.kind === 'packet' && 'channel' in event.packet) {
      // These may be many, and change nothing that a step would act on.
      advanceTo(state, world.now())
      const sender = receive(state, event.link, event.packet)
      if (sender !== null) world.deliver(event.packet, sender)
      return this.perform(state.actions.splice(0))
    }
    const error = this.perform(step(state, event, world.now()))
    world.stepped()
    for (const listener of this.onStep) listener()
    return error
  }

  private handleLost(event: Event): string | null {
    const { reminders, state } = this
    if (event.kind === 'accepted') state.links.add(event.link)
    else if (event.kind === 'closed') state.links.delete(event.link)
    else if (event.kind === 'packet' && 'gossip' in event.packet) {
      const { extensions, header, type } = event.packet
      if (extensions.reminder !== undefined && reminders.size < STRANGERS_MAX)
        reminders.set(header.sender, extensions.reminder)
      if (type === 'ping' && header.holdfastFlags !== null)
        sendHeartbeat(state, event.link, 'pong', HoldfastFlag.lost)
    }
    return this.perform(state.actions.splice(0))
  }

  /** Takes a connection to the bus port. */
  accept(socket: Accepted): void {
    const strangers = this.state.links.values().reduce((sum, { node }) => sum + (node === null ? 1 : 0), 0)
    if (strangers < STRANGERS_MAX) return this.bus.accept(new Link(null, this.world.now()), socket)
    this.bus.warn(`Refusing a cluster bus link from ${socket.addr}: ${strangers} are open to unknown nodes.`)
    socket.destroy()
  }

  publish(publication: Omit<Publication, 'header'>): void {
    publish(this.state, publication)
    this.perform(this.state.actions.splice(0))
  }

  /** Sends a packet of an outbox or an inbox to one node, which may be this one. */
  relay(to: GossipNode, purpose: 'batch' | 'receipt', channel: Uint8Array, message: Uint8Array): void {
    const packet: Publication = { type: 'publish', header: null, purpose, isKept: false, channel, message }
    if (to === this.state.myself) return this.world.timers.soon(() => this.world.deliver(packet, to))
    publish(this.state, packet, to)
    this.perform(this.state.actions.splice(0))
  }

  /** The only way to change the core from outside. Returns an error, or null. */
  request(...request: Request): string | null {
    return this.handle({ kind: 'request', request })
  }

  /** False while a primary that has restarted waits to hear whether it has been replaced. */
  get hasStarted(): boolean {
    return this.state.startingAt === null
  }

  get hasSyncSet(): boolean {
    return this.state.facts.syncSet.governs
  }

  /** Whether a change waits for its first attempt to save it. */
  get isUnsaved(): boolean {
    return this.state.saving.latest > this.state.saving.settled
  }

  /** Calls `done` when the changes so far are saved, or could not be. Only while `isUnsaved`. */
  whenSaved(done: (failure: string | null) => void): void {
    this.awaitingSave.push({ change: this.state.saving.latest, done })
  }

  /** Monotonic ms. */
  now(): number {
    return this.world.now()
  }

  node(id: string): GossipNode | null {
    return this.state.members.get(id) ?? null
  }

  ranges(): readonly OwnedRange<GossipNode>[] {
    return this.topology.ranges()
  }

  failureReports(node: GossipNode): number {
    return failureReports(this.state, node)
  }

  /** The replication offset that a node has last reported. */
  offsetOf(node: GossipNode): number {
    return node === this.state.myself ? this.state.facts.offset() : node.offset
  }

  /** By the wall clock. Programs tell links apart by it, so it is converted and rounded only once. */
  createTime(link: Link): number {
    advanceTo(this.state, this.world.now())
    return this.createTimes.getOrInsert(link, wallTime(this.state, link.createdAt))
  }

  /** The text of CLUSTER INFO. */
  info(): string {
    return clusterInfo(this.state, this.bus)
  }

  /** Lines of CLUSTER NODES, for a client with or without TLS, by IPv6 or not. */
  describe(nodes: readonly GossipNode[], tls: boolean, ipv6: boolean): string[] {
    advanceTo(this.state, this.world.now())
    return clusterNodes(this.state, nodes, tls, ipv6)
  }

  private perform(actions: readonly Action[]): string | null {
    const { bus, world } = this
    let error: string | null = null
    for (const action of actions) {
      if (action.kind === 'send') bus.send(action.link, action.packet)
      else if (action.kind === 'dial') bus.dial(action.link, action.host, action.port)
      else if (action.kind === 'close') bus.close(action.link)
      else if (action.kind === 'drop') world.drop(action.slots)
      else if (action.kind === 'missed') world.missed(action.ageMs)
      else if (action.kind === 'nominate') world.nominate()
      else if (action.kind === 'leave') error = world.leaveSyncSet()
      else if (action.kind === 'refuse') error = action.error
      else world.save(formatNodesFile(action.file, this.state.options.tls), failure => this.saved(failure))
    }
    return error
  }

  private saved(failure: string | null): void {
    this.handle({ kind: 'saved', failure })
    const { settled } = this.state.saving
    const due = this.awaitingSave.filter(({ change }) => change <= settled)
    this.awaitingSave = this.awaitingSave.filter(({ change }) => change > settled)
    for (const { done } of due) done(failure)
  }
}
