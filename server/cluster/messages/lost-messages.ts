/**
 * Messages cross the bus without acknowledgement, so some may be missing whenever another primary has failed,
 * or its link has ended, and until that link is back.
 */
import type { Cluster } from '../cluster.ts'
import type { GossipNode, Link } from '../core/state.ts'

/** More than the time between two calls. */
const REVIEW_MS = 1000

/** After a MEET, the link on which that came belongs to no node until its next packet. */
function linkOf({ state }: Cluster, { id, inbound, isFailing }: GossipNode): Link | null {
  return isFailing ? null : (inbound ?? state.links.values().find(({ senderId }) => senderId === id) ?? null)
}

/** Returns a function for the cron, which tells whether that has happened since its last call. */
export function watchLinks(cluster: Cluster): () => boolean {
  /** A former primary stays until it has been heard again. */
  const senders = new Map<GossipNode, { readonly link: Link | null; readonly ledAt: number }>()
  return () => {
    let isLost = false
    for (const [node, { ledAt, link }] of senders) {
      const hasChanged = linkOf(cluster, node) !== link || (link === null && !node.isVoter)
      isLost ||= hasChanged
      if (hasChanged || (!node.isVoter && node.dataReceived > ledAt + REVIEW_MS)) senders.delete(node)
    }
    for (const node of cluster.state.voters())
      if (node !== cluster.state.myself)
        senders.set(node, { link: linkOf(cluster, node), ledAt: cluster.now() })
    return isLost
  }
}
