/** How pages and events name a node of a cluster. */
import type { GossipNode } from './core/state.ts'

/** With its host name, if it announces one; '' if unknown. */
export function addressOf({ hostname, ip, tcpPort, tlsPort }: GossipNode): string {
  const host = hostname || (ip.includes(':') ? `[${ip}]` : ip)
  return host === '' ? '' : `${host}:${tcpPort || tlsPort}`
}

export function nameOf(node: GossipNode): string {
  return addressOf(node) || node.id.slice(0, 8)
}
