/**
 * A node that has lost its nodes.conf gets it back from those that keep dialling it. It answers their PINGs
 * with `HoldfastFlag.lost`, and each sends a *reminder*: its own table, as the file of the node that it has
 * dialled. That may be out of date, as is the file of any node that was down, and is corrected likewise.
 */
import { NodeFlag } from '../cluster-node.ts'
import { formatNodesFile, type NodeLine, type NodesFile } from '../nodes-file.ts'
import { nodesFile } from './describe.ts'
import { header } from './packets.ts'
import { send } from './saving.ts'
import type { ClusterState, GossipNode, Link } from './state.ts'

/** The node may have voted in epochs that no caller has heard of, and must not vote in them again. */
const SKIPPED_EPOCHS = 1000n

/** The answer on this link of ours does not count as a sign of life. */
export function remind(state: ClusterState, link: Link): void {
  const node = link.node!
  const isKnown =
    !node.has(NodeFlag.handshake) && !node.isHearsay && (node.isPrimary || node.primary !== null)
  const hasItsName = (other: GossipNode): boolean =>
    other !== node && other.hostname === node.hostname && other.busPort === node.busPort
  if (!isKnown || (node.has(NodeFlag.noAddress) && state.peers().some(hasItsName))) return
  const reminder = formatNodesFile(fileOf(state, node), state.options.tls)
  send(state, link, { type: 'pong', header: header(state), gossip: [], extensions: { reminder } })
}

function fileOf(state: ClusterState, node: GossipNode): NodesFile {
  const file = nodesFile(state)
  const ours = ownLine(file)
  const { id: shard } = state.myself.primary ?? state.myself
  const mirrored = (open: NodeLine['migrating']): NodeLine['migrating'] =>
    open.filter(([, id]) => id === node.id).map(([slot]) => [slot, shard])
  const [migrating, importing] =
    shard === node.id
      ? [ours.migrating, ours.importing]
      : [mirrored(ours.importing), mirrored(ours.migrating)]
  const nodes = file.nodes.map(line =>
    line.id === node.id
      ? { ...line, flags: (line.flags & ~NodeFlag.noAddress) | NodeFlag.myself, migrating, importing }
      : { ...line, flags: line.flags & ~NodeFlag.myself, migrating: [], importing: [] },
  )
  return { ...file, nodes }
}

function ownLine({ nodes }: NodesFile): NodeLine {
  return nodes.find(({ flags }) => (flags & NodeFlag.myself) !== 0)!
}

/**
 * Whether a reminder can be meant for us, and not for a node that had our address before.
 * @param remains what can be read of the damaged files, where a part of our ID may be wrong too
 */
export function isOurs(reminder: NodesFile, hostname: string, remains: string): boolean {
  const { id, hostname: expected } = ownLine(reminder)
  const ids = [...remains.matchAll(/^(\w{40}) [^ ]+ myself/gm)].map(([, each]) => each!)
  if (ids.length > 0) return ids.some(each => each.startsWith(id.slice(0, 20)) || each.endsWith(id.slice(20)))
  return expected === hostname && !new RegExp(`^${id} [^ ]+ (master|slave)`, 'm').test(remains)
}

/** The latest of them, with the open slots of all. Null unless they agree on who we are. */
export function fileFrom(reminders: readonly NodesFile[]): NodesFile | null {
  const lines = reminders.map(ownLine)
  if (new Set(lines.map(({ id }) => id)).size !== 1) return null
  const latest = reminders.reduce((a, b) => (b.currentEpoch > a.currentEpoch ? b : a))
  const own = ownLine(latest)
  const owns = (slot: number): boolean => own.slots.some(([first, last]) => slot >= first && slot <= last)
  const migrating = lines.flatMap(line => line.migrating).filter(([slot]) => owns(slot))
  const importing = lines.flatMap(line => line.importing).filter(([slot]) => !owns(slot))
  const epoch = latest.currentEpoch + SKIPPED_EPOCHS
  return {
    ...latest,
    nodes: latest.nodes.map(line => (line === own ? { ...own, migrating, importing } : line)),
    currentEpoch: epoch,
    lastVoteEpoch: epoch,
  }
}
