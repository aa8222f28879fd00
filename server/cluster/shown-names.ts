/** How pages and events name a node of a cluster. */
import type { Member } from './core/state.ts'

/** With its host name, if it announces one; '' if unknown. */
export function addressOf({ hostname, ip, tcpPort, tlsPort }: Member): string {
  const host = hostname || (ip.includes(':') ? `[${ip}]` : ip)
  return host === '' ? '' : `${host}:${tcpPort || tlsPort}`
}

export function nameOf(node: Member): string {
  return addressOf(node) || node.id.slice(0, 8)
}
