/** The packets that we send: our header, gossip and extensions. */
import {
  BITMAP_BYTES,
  Capability,
  Digest,
  type Extensions,
  type Gossip,
  type Header,
  type Heartbeat,
  HoldfastFlag,
  MessageFlag,
  type Publication,
} from '../bus/packet.ts'
import { NodeFlag } from '../cluster-node.ts'
import { wallTime } from './describe.ts'
import { openSlotsOf } from './open-slots.ts'
import { digestOf, ownRegistersOf, registersOf } from './ownership/registers.ts'
import { send } from './saving.ts'
import type { ClusterState, GossipNode, Link } from './state.ts'

const GOSSIP_MIN = 3
/**
 * The light header does not name us, and Valkey closes a link on which it comes before a PING from a known
 * node. A node that answers on a link of this age has finished its handshake with us.
 */
const INTRODUCED_MS = 1000

/** The slots that a node claims, as far as we know. */
export function bitmapOf({ topology, unclaimed }: ClusterState, node: GossipNode): Uint8Array {
  const slots = new Uint8Array(BITMAP_BYTES)
  for (const { owner, first, last } of topology.ranges()) {
    if (owner !== node) continue
    slots.fill(0xff, (first >> 3) + 1, last >> 3)
    for (const at of [first >> 3, last >> 3]) {
      slots[at]! |= (0xff << Math.max(0, first - 8 * at)) & (0xff >> Math.max(0, 8 * at + 7 - last))
    }
  }
  for (const slot of unclaimed) slots[slot >> 3]! &= ~(1 << (slot & 7))
  return slots
}

function portsOf(
  { options }: ClusterState,
  node: GossipNode,
): Pick<Header, 'port' | 'otherPort' | 'busPort'> {
  const { tcpPort, tlsPort, busPort } = node
  return { port: options.tls ? tlsPort : tcpPort, otherPort: options.tls ? tcpPort : tlsPort, busPort }
}

export function header(state: ClusterState, messageFlags = 0, holdfastFlags = 0): Header {
  const { myself, topology, facts } = state
  const shard = myself.primary ?? myself
  if (state.bitmap?.of !== shard || state.bitmap.version !== topology.version) {
    state.bitmap = { of: shard, version: topology.version, slots: bitmapOf(state, shard) }
  }
  const { syncSet } = facts
  const isPaused = state.manual?.replica != null && facts.isPaused() && syncSet.isCommitted()
  const offering = myself.isPrimary && facts.migrations.isOffering ? HoldfastFlag.offering : 0
  if (state.isUnready) holdfastFlags |= HoldfastFlag.unready
  if (syncSet.governs) holdfastFlags |= HoldfastFlag.member
  if (myself.isPrimary && !syncSet.isInCharge) holdfastFlags |= HoldfastFlag.unrecorded
  return {
    sender: myself.id,
    currentEpoch: state.currentEpoch,
    configEpoch: shard.configEpoch,
    slots: state.bitmap.slots,
    offset: facts.offset(),
    primary: myself.primary?.id ?? null,
    ip: state.options.announced.ip,
    ...portsOf(state, myself),
    flags: myself.flags | Capability.extensions | Capability.lightPublish,
    isDown: !topology.isUp,
    messageFlags: messageFlags | MessageFlag.extensions | (isPaused ? MessageFlag.paused : 0),
    holdfastFlags: holdfastFlags | offering | (state.isOrphaned ? HoldfastFlag.orphaned : 0),
    digest: digestOf(state),
    wallMs: Math.max(0, Math.floor(facts.wallMs())),
  }
}

export function sendHeartbeat(
  state: ClusterState,
  link: Link | null,
  type: Heartbeat['type'],
  holdfastFlags = 0,
): void {
  if (link === null || !link.isOpen) return
  if (type !== 'pong' && !link.isInbound) {
    if (link.node!.pingSent === null || link.pings === 0) link.askedAt = state.now
    link.node!.pingSent ??= state.now
    link.pings++
  }
  const { node } = link
  const extensions = extensionsFor(state, node)
  // On one link only, so that they arrive in order.
  if (!link.isInbound && node!.claim?.holdfastFlags != null) {
    if (node!.primary === state.myself) extensions.openSlots = openSlotsOf(state)
    if (state.strays.own !== '') extensions.strays = state.strays.own
    if (state.arriving.own !== '') extensions.arriving = state.arriving.own
    // Messages are lost with a link, or with the primary that had yet to send them.
    const { ageMs, inheritedAgeMs, ledIn } = state.facts.crossing()
    const lostMs = link.toldIn === null ? ageMs : inheritedAgeMs
    if (ledIn !== '' && ledIn !== link.toldIn && Number.isFinite(lostMs))
      extensions.crossedMs = String(lostMs)
    link.toldIn = ledIn
  }
  if (lacksRegisters(state, node)) extensions.registers = registersOf(state).text
  else if (node === null && state.usesRegisters && link.digest >= Digest.waiting)
    extensions.registers = ownRegistersOf(state)
  send(state, link, {
    type,
    header: header(state, 0, holdfastFlags),
    gossip: gossipFor(state, node),
    extensions,
  })
}

/** Whether that node has the registers too, and may not have all that is in ours. */
export function lacksRegisters(state: ClusterState, node: GossipNode | null): boolean {
  const digest = node?.digest ?? Digest.none
  return state.usesRegisters && digest >= Digest.waiting && digest !== registersOf(state).digest
}

/** Tells these nodes our state, without asking for an answer. */
export function tell(state: ClusterState, nodes: readonly GossipNode[]): void {
  for (const node of nodes) sendHeartbeat(state, node.outbound, 'pong')
}

/** Tells the node at the other end, whose claim is out of date, what `owner` has. */
export function sendUpdate(state: ClusterState, link: Link, owner: GossipNode): void {
  const { id, configEpoch } = owner
  send(state, link, {
    type: 'update',
    header: header(state),
    node: id,
    configEpoch,
    slots: bitmapOf(state, owner),
  })
}

/** A random choice of the other nodes, and all that are suspected. */
function gossipFor(state: ClusterState, receiver: GossipNode | null): Gossip[] {
  const chosen: GossipNode[] = []
  const others: GossipNode[] = []
  for (const node of state.peers()) {
    if (node === receiver) continue
    if (node.has(NodeFlag.pfail) || (node.has(NodeFlag.fail) && node.isVoter)) chosen.push(node)
    else if (!node.has(NodeFlag.noAddress) && (node.outbound !== null || node.isVoter)) others.push(node)
  }
  const wanted = Math.max(GOSSIP_MIN, Math.floor((state.members.size * state.options.gossipPercent) / 100))
  for (let left = wanted; left > 0 && others.length > 0; left--) {
    chosen.push(others.splice(state.random.below(others.length), 1)[0]!)
  }
  return chosen.map(node => ({
    id: node.id,
    pingSent: Math.floor(wallTime(state, node.pingSent) / 1000),
    pongReceived: Math.floor(wallTime(state, node.pongReceived) / 1000),
    ip: node.ip,
    ...portsOf(state, node),
    flags: node.flags,
  }))
}

function extensionsFor({ myself, banned, now }: ClusterState, receiver: GossipNode | null): Extensions {
  const extensions: Extensions = {}
  if (myself.hostname !== '') extensions.hostname = myself.hostname
  if (receiver === null || !receiver.readsExtensions) return extensions
  if (myself.humanName !== '') extensions.humanName = myself.humanName
  extensions.shardId = myself.shardId
  if (myself.backupSuffix !== null && receiver.claim?.holdfastFlags !== null)
    extensions.backupSuffix = myself.backupSuffix
  extensions.forgotten = [...banned].map(([id, until]) => ({
    id,
    seconds: Math.max(0, Math.floor((until - now) / 1000)),
  }))
  // Redis 8 would take the first of these for its internal secret.
  if (!can(receiver, Capability.extensions)) return extensions
  if (myself.clientIpv4 !== '') extensions.clientIpv4 = myself.clientIpv4
  if (myself.clientIpv6 !== '') extensions.clientIpv6 = myself.clientIpv6
  if (myself.clientPort !== 0) extensions.clientPort = myself.clientPort
  if (myself.clientTlsPort !== 0) extensions.clientTlsPort = myself.clientTlsPort
  return extensions
}

function can({ claim }: GossipNode, capability: number): boolean {
  return claim !== null && (claim.flags & capability) !== 0
}

/** Sends a message of pub/sub to one node or to all. That of a shard channel goes to those of our shard. */
export function publish(
  state: ClusterState,
  publication: Omit<Publication, 'header'>,
  to?: GossipNode,
): void {
  const shard = state.myself.primary ?? state.myself
  const all = publication.type === 'publish' ? state.members.values() : [shard, ...shard.replicas]
  const light: Publication = { ...publication, header: null }
  let full: Publication | null = null
  for (const node of to === undefined ? all : [to]) {
    const link = node.outbound
    if (link === null || !link.isOpen || node.has(NodeFlag.handshake)) continue
    const isLight = node.pongReceived - link.createdAt > INTRODUCED_MS && can(node, Capability.lightPublish)
    const packet: Publication = isLight ? light : (full ??= { ...publication, header: header(state) })
    state.actions.push({ kind: 'send', link, packet })
  }
}
