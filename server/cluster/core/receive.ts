/** What a packet changes. Only MEET, and the gossip of a node that we know, adds a node. */
import {
  Capability,
  type Extensions,
  type Gossip,
  type Header,
  type Heartbeat,
  HoldfastFlag,
  type Packet,
} from '../bus/packet.ts'
import { NodeFlag } from '../cluster-node.ts'
import { answered, markFailed } from './detection.ts'
import { countVote, vote } from './election.ts'
import { attribute, close, handshakeMs } from './links.ts'
import { hearPrimary, pauseFor } from './manual-failover.ts'
import {
  addMember,
  forgetMember,
  MEMBERS_MAX,
  moveMember,
  placeOf,
  removeMember,
  rename,
  setShard,
  startHandshake,
} from './members.ts'
import { hearOpenSlots } from './open-slots.ts'
import { hearUpdate } from './ownership/claims.ts'
import { hearDigest, hearRegisters } from './ownership/rules.ts'
import { sendHeartbeat } from './packets.ts'
import { remind } from './reminders.ts'
import { hearRole } from './roles.ts'
import { changed } from './saving.ts'
import type { ClusterState, GossipNode, Link } from './state.ts'
import { hearStrays } from './strays.ts'

/** A ban that we hear of lasts no longer than a day. */
const BAN_MAX_S = 86_400

/** Returns the sender, or null if it is not a node that we know. */
export function receive(state: ClusterState, link: Link, packet: Packet): GossipNode | null {
  const { header } = packet
  link.lastPacketAt = state.now
  const sender = identify(state, link, packet)
  if (sender !== null) sender.dataReceived = state.now
  if (header === null || !link.isOpen) return sender
  link.digest = header.digest
  if (sender !== null) {
    hearDigest(state, sender, header.digest)
    sender.offset = header.offset
    if (header.currentEpoch > state.currentEpoch) {
      state.currentEpoch = header.currentEpoch
      changed(state)
    }
  }
  if ('gossip' in packet) hearHeartbeat(state, link, sender, packet)
  else if (sender !== null) hearRequest(state, link, sender, packet)
  return sender
}

function known(state: ClusterState, id: string): GossipNode | null {
  const node = state.members.get(id)
  return node === undefined || node.has(NodeFlag.myself | NodeFlag.handshake) ? null : node
}

function identify(state: ClusterState, link: Link, packet: Packet): GossipNode | null {
  const { header } = packet
  if (link.isInbound) {
    link.senderId = header?.sender ?? link.senderId
    attribute(state, link, known(state, link.senderId))
    return link.node
  }
  const node = link.node!
  if (header === null) return known(state, node.id)
  if (node === known(state, header.sender)) return node
  if (((header.holdfastFlags ?? 0) & HoldfastFlag.lost) !== 0) remind(state, link)
  else if (!node.has(NodeFlag.handshake)) loseAddress(state, link, node, header.sender)
  else if (packet.type === 'pong') return finishHandshake(state, link, node, header)
  return null
}

function finishHandshake(
  state: ClusterState,
  link: Link,
  node: GossipNode,
  header: Header,
): GossipNode | null {
  if (state.members.has(header.sender)) {
    const same = known(state, header.sender)
    if (same !== null) moveMember(state, same, placeOf(state, header.ip || link.peerIp, header))
    removeMember(state, node)
    return null
  }
  rename(state, node, header.sender)
  if (node.has(NodeFlag.meet)) node.meetAgainAt = state.now + handshakeMs(state)
  node.flags &= ~(NodeFlag.handshake | NodeFlag.meet)
  state.banned.delete(node.id)
  state.log.verbose(`Handshake with node ${node.id} completed.`)
  return node
}

/** Another node answers where `node` was. */
function loseAddress(state: ClusterState, link: Link, node: GossipNode, otherId: string): void {
  close(state, link)
  if (link.isByName) return
  state.log.notice(`Node ${node.title} is no longer at ${node.ip}:${node.busPort}, where ${otherId} answers.`)
  node.displacedFrom = { ip: node.ip, tcpPort: node.tcpPort, tlsPort: node.tlsPort, busPort: node.busPort }
  node.flags |= NodeFlag.noAddress
  node.isGone = true
  node.eagerDials = 0
  node.ip = ''
  // With a host name, the ports are still of use.
  if (node.hostname === '') Object.assign(node, { tcpPort: 0, tlsPort: 0, busPort: 0 })
  changed(state)
}

function hearRequest(state: ClusterState, link: Link, sender: GossipNode, packet: Packet): void {
  switch (packet.type) {
    case 'fail': {
      const node = known(state, packet.node)
      if (node === null || node.has(NodeFlag.fail)) return
      state.log.notice(`FAIL message received from ${sender.title} about ${node.title}`)
      return markFailed(state, node)
    }
    case 'update': {
      const node = packet.node === state.myself.id ? state.myself : known(state, packet.node)
      if (node !== null && !state.usesRegisters) hearUpdate(state, node, packet)
      return
    }
    case 'auth-req':
      if (sender.primary === state.myself) state.challengedAt = state.now
      return vote(state, link, sender, packet.header)
    case 'auth-ack':
      return countVote(state, sender, packet.header)
    case 'mfstart':
      return pauseFor(state, sender)
  }
}

function hearHeartbeat(state: ClusterState, link: Link, sender: GossipNode | null, packet: Heartbeat): void {
  const { type, header } = packet
  const place = placeOf(state, header.ip || link.peerIp, header)
  if (type !== 'pong') learnOwnIp(state, link, type === 'meet' || (sender !== null && !state.knowsOwnIp))
  if (sender !== null) {
    if (link.isInbound && type !== 'pong') moveMember(state, sender, place)
    if (!link.isInbound && type === 'pong') {
      moveMember(
        state,
        sender,
        link.isByName ? place : { ...place, ip: sender.ip, busPort: sender.busPort },
        true,
      )
      link.isAnswered = true
      link.isByName = false
      answered(state, sender)
    }
    // A node in its handshake sends one PING, and no extension.
    const isRepeated = link.isInbound && type === 'ping' && ++link.pings > 1
    if (isRepeated || packet.extensions.shardId !== undefined) sender.meetAgainAt = null
    sender.flags = (sender.flags & ~NodeFlag.noFailover) | (header.flags & NodeFlag.noFailover)
    sender.isHearsay = false
    for (const entry of packet.gossip) hearGossip(state, sender, entry)
    hearRegisters(state, sender, packet.extensions.registers)
    hearRole(state, link, sender, header)
    if (sender === state.myself.primary) {
      hearPrimary(state, header)
      state.clockSkew.hear(header.wallMs, state.facts.wallMs(), state.now)
      if (link.isInbound) hearOpenSlots(state, packet.extensions.openSlots ?? [])
    }
    if (link.isInbound) hearStrays(state, sender, packet.extensions)
    const { crossedMs } = packet.extensions
    if (crossedMs !== undefined) state.actions.push({ kind: 'missed', ageMs: Number(crossedMs) })
    const wasUnsure = !sender.readsExtensions
    hearExtensions(state, sender, header, packet.extensions)
    // Our first PING had no extensions. A replica must not be promoted before it has its shard's ID.
    const isNew = wasUnsure && sender.readsExtensions && header.holdfastFlags !== null
    if (isNew && !link.isInbound) sendHeartbeat(state, link, 'ping')
  } else if (type === 'meet' && header.sender !== state.myself.id) startHandshake(state, place, 0)
  else if (type === 'ping' && state.currentEpoch === 0n && state.members.size === 1) state.caller ??= place
  if (type !== 'pong') sendHeartbeat(state, link, 'pong')
}

/**
 * Our address is the one at which the others reach us. Departs from Redis: it is learnt anew after a start.
 */
function learnOwnIp(state: ClusterState, link: Link, isTrusted: boolean): void {
  const { myself } = state
  if (state.options.announced.ip !== '' || !link.isInbound || !(isTrusted || myself.ip === '')) return
  state.knowsOwnIp ||= isTrusted
  if (myself.ip === link.localIp) return
  myself.ip = link.localIp
  state.log.notice(`IP address for this node updated to ${myself.ip}`)
  changed(state)
}

function hearGossip(state: ClusterState, sender: GossipNode, entry: Gossip): void {
  const hasAddress = (entry.flags & (NodeFlag.noAddress | NodeFlag.handshake)) === 0 && entry.ip !== ''
  const isFailing = (entry.flags & (NodeFlag.pfail | NodeFlag.fail)) !== 0
  const node = known(state, entry.id)
  if (node !== null) {
    if (isFailing && sender.isVoter) {
      if (!node.reports.has(sender)) {
        state.log.verbose(`Node ${sender.title} reported node ${node.title} as not reachable.`)
      }
      node.reports.set(sender, state.now)
    } else node.reports.delete(sender)
    // The sender reaches it, and we do not.
    if (hasAddress && !isFailing && node.isFailing && entry.pingSent === 0 && !node.outbound?.isAnswered) {
      moveMember(state, node, placeOf(state, entry.ip, entry))
    }
    return
  }
  if (!hasAddress || state.members.has(entry.id) || state.banned.has(entry.id)) return
  if (state.members.size >= MEMBERS_MAX) return
  const flags = entry.flags & (NodeFlag.primary | NodeFlag.replica | NodeFlag.noFailover)
  Object.assign(addMember(state, entry.id, flags), placeOf(state, entry.ip, entry), { isHearsay: true })
  changed(state)
}

function hearExtensions(
  state: ClusterState,
  sender: GossipNode,
  header: Header,
  extensions: Extensions,
): void {
  const { hostname = '', humanName = '', shardId, forgotten = [] } = extensions
  sender.readsExtensions = shardId !== undefined || (header.flags & Capability.extensions) !== 0
  // A node sends no extensions until it knows that we read them; then the shard's ID is always among them.
  if (shardId === undefined && hostname === '' && sender.readsExtensions) return
  if (sender.hostname !== hostname || sender.humanName !== humanName) changed(state)
  sender.hostname = hostname
  sender.humanName = humanName
  sender.clientIpv4 = extensions.clientIpv4 ?? ''
  sender.clientIpv6 = extensions.clientIpv6 ?? ''
  sender.clientPort = extensions.clientPort ?? 0
  sender.clientTlsPort = extensions.clientTlsPort ?? 0
  if (shardId !== undefined) sender.backupSuffix = extensions.backupSuffix ?? null
  sender.hasToldShard ||= shardId !== undefined
  if (shardId !== undefined && sender.primary === null) setShard(state, sender, shardId)
  for (const { id, seconds } of forgotten) {
    const node = known(state, id)
    if (node === null || node === sender || node === state.myself.primary) continue
    forgetMember(state, node, Math.min(seconds, BAN_MAX_S) * 1000)
  }
}
