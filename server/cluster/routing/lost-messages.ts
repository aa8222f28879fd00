/**
 * Messages cross the bus without acknowledgement, so some may be missing whenever another primary has failed,
 * or its link has ended, and until that link is back. A client of a proxy takes an open connection to mean
 * that it has missed nothing. A mirror gets nothing from the bus.
 */
import type { Server } from '../../engine/server.ts'
import type { Cluster } from '../cluster.ts'
import type { GossipNode, Link } from '../core/state.ts'

/** More than the time between two calls. */
const REVIEW_MS = 1000

/** After a MEET, the link on which that came belongs to no node until its next packet. */
function linkOf({ state }: Cluster, { id, inbound, isFailing }: GossipNode): Link | null {
  return isFailing ? null : (inbound ?? state.links.values().find(({ senderId }) => senderId === id) ?? null)
}

/** Returns a listener for the cron, which then ends the connections of such subscribers. */
export function watchForLostMessages({ clients }: Server, cluster: Cluster): () => void {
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
    if (!isLost) return
    for (const client of clients.byId.values())
      if (client.subscriptions() > 0 && !client.link?.isMirror) client.link?.dismiss()
  }
}
