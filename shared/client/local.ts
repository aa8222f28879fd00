/** Whether a connection comes from this machine, for directives with the value `local`. */
import type { Client } from './client.ts'

export function isLocal(client: Client): boolean {
  if (client.link !== null) return client.link.isLocal
  return client.unixSocket || client.addr.startsWith('127.0.0.1:') || client.addr.startsWith('[::1]:')
}

/** The `laddr` of a client that runs an action of the HTTP API. */
export const CONTROL_PLANE = 'control-plane:0'
