/**
 * The connections of the bus. We keep one open to every node, and ping on it; each node has one to us.
 *
 * Departs from Redis: a node that cannot be reached at its IP address is also dialled by its host name, so
 * that a cluster finds itself again when all its addresses have changed at once.
 */
import { NodeFlag } from '../cluster-node.ts'
import { sendHeartbeat } from './packets.ts'
import { type ClusterState, type GossipNode, Link } from './state.ts'

const DIAL_TIMEOUT_MIN_MS = 1000
const HANDSHAKE_MIN_MS = 1000
/** Look-ups share their threads with the disk. */
const RESOLVE_EVERY_MS = 1000
/** How long a connection from a node that we do not know may be silent, at least. */
const STRANGER_TIMEOUT_MIN_MS = 10_000

export function dial(state: ClusterState, node: GossipNode): void {
  const { now } = state
  const hasAddress = !node.has(NodeFlag.noAddress)
  // From the first failure on, the node is as late as if it had got a PING.
  const hasFailed = node.pingSent !== null && node.eagerDials === 0
  node.pingSent ??= now
  const isByName = node.hostname !== '' && hasFailed && now - node.resolvedAt >= RESOLVE_EVERY_MS
  if (!hasAddress && !isByName) return
  const link = new Link(node, now)
  link.isByName = isByName
  node.outbound = link
  state.links.add(link)
  state.actions.push({ kind: 'dial', link, host: isByName ? node.hostname : node.ip, port: node.busPort })
}

export function opened(state: ClusterState, link: Link): void {
  const node = link.node!
  link.isOpen = true
  sendHeartbeat(state, link, node.has(NodeFlag.meet) ? 'meet' : 'ping')
}

/** The connection has ended by itself. */
export function closed(state: ClusterState, link: Link, wasRefused: boolean): void {
  if (!state.links.has(link)) return
  forget(state, link)
  const { node } = link
  if (node === null || link.isInbound) return
  if (wasRefused && !link.isByName) node.isGone = true
  if (wasRefused) node.eagerDials = 0
  if (node.eagerDials === 0) return
  dial(state, node)
  node.eagerDials--
}

export function close(state: ClusterState, link: Link | null): void {
  if (link === null) return
  forget(state, link)
  state.actions.push({ kind: 'close', link })
}

function forget(state: ClusterState, link: Link): void {
  const { node } = link
  link.isOpen = false
  state.links.delete(link)
  if (node?.inbound === link) node.inbound = null
  if (node?.outbound !== link) return
  node.outbound = null
  if (link.isByName) node.resolvedAt = state.now
}

/** An inbound link has brought a packet from `sender`; null if we do not know that node. */
export function attribute(state: ClusterState, link: Link, sender: GossipNode | null): void {
  if (link.node === sender) return
  if (link.node !== null) link.node.inbound = null
  link.node = sender
  if (sender === null) return
  close(state, sender.inbound)
  sender.inbound = link
}

/**
 * A node forgets our MEET if its own handshake with us fails. Only an operator's MEET is repeated, and only
 * until it has had its effect: otherwise a node would return to a cluster that has forgotten it.
 */
export function repeatMeetings(state: ClusterState): void {
  for (const node of state.members.values()) {
    if (node.meetAgainAt === null || state.now < node.meetAgainAt || !node.outbound?.isOpen) continue
    node.meetAgainAt = state.now + handshakeMs(state)
    sendHeartbeat(state, node.outbound, 'meet')
  }
}

/** How long a handshake may take. */
export function handshakeMs({ options }: ClusterState): number {
  return Math.max(options.nodeTimeout, HANDSHAKE_MIN_MS)
}

/** At each tick: replaces the links that seem to lead nowhere, and opens the missing ones. */
export function keepLinks(state: ClusterState): void {
  for (const link of state.links) {
    if (!isStale(state, link)) continue
    // Its address is silent, so its name is next.
    if (link.node !== null) link.node.eagerDials = 0
    close(state, link)
  }
  for (const node of state.members.values())
    if (node !== state.myself && node.outbound === null) dial(state, node)
}

function isStale({ now, options: { nodeTimeout } }: ClusterState, link: Link): boolean {
  const { node } = link
  if (node === null) return now - link.lastPacketAt > Math.max(2 * nodeTimeout, STRANGER_TIMEOUT_MIN_MS)
  if (link.isInbound) return false
  const age = now - link.createdAt
  if (!link.isOpen) return age > Math.max(nodeTimeout / 2, DIAL_TIMEOUT_MIN_MS)
  const waited = now - Math.max(node.pingSent ?? now, link.lastPacketAt)
  return age > nodeTimeout && waited > nodeTimeout / 2
}
