/** Whether a connection comes from this machine, for protected mode and directives with the value `local`. */
import type { Client } from './client.ts'

/** All of 127.0.0.0/8, as in Redis 8 and Valkey. The IP address may have a port, as in CLIENT LIST. */
export function isLoopback(address: string): boolean {
  return /^(\[?::ffff:)?127\.|^::1$|^\[::1\]/.test(address)
}

export function isLocal(client: Client): boolean {
  if (client.link !== null) return client.link.isLocal
  return client.unixSocket || isLoopback(client.addr)
}

/** The `laddr` of a client that runs an action of the HTTP API. */
export const CONTROL_PLANE = 'control-plane:0'
