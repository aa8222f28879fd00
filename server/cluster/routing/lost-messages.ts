/**
 * Messages cross the bus without acknowledgement, so some may be missing whenever another primary has failed,
 * or its link has ended. A client of a proxy takes an open connection to mean that it has missed nothing.
 */
import type { Server } from '../../engine/server.ts'
import type { Cluster } from '../cluster.ts'
import type { Link, Member } from '../core/state.ts'

/** More than the time between two calls. */
const REVIEW_MS = 1000

/** Returns a listener for the cron, which then ends the connections of such subscribers. */
export function watchForLostMessages({ clients }: Server, cluster: Cluster): () => void {
  /** A former primary stays until it has been heard again. */
  const senders = new Map<Member, { readonly link: Link; readonly ledAt: number }>()
  return () => {
    let isLost = false
    for (const [node, { ledAt, link }] of senders) {
      const hasFailed = node.inbound !== link || node.isFailing
      isLost ||= hasFailed
      if (hasFailed || (!node.isVoter && node.dataReceived > ledAt + REVIEW_MS)) senders.delete(node)
    }
    for (const node of cluster.state.voters())
      if (node.inbound !== null && !node.isFailing)
        senders.set(node, { link: node.inbound, ledAt: cluster.now() })
    if (!isLost) return
    for (const client of clients.byId.values()) if (client.subscriptions() > 0) client.link?.dismiss()
  }
}
