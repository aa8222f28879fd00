/** The interface through which the control plane sends commands to its own process. */
import type { Client } from '../client/client.ts'
import type { Clients } from '../client/clients.ts'
import { CONTROL_PLANE } from '../client/local.ts'
import type { Transport } from '../ports/transport.ts'

/** Accepts a connection; returns functions to send bytes on it and to close it. */
export type InternalClient = (
  transport: Transport,
  addr?: string,
) => { receive(bytes: Uint8Array): void; close(): void }

/** Creates a separate client for the commands of the control plane. */
export function internalClientOf(
  clients: Clients,
  receive: (client: Client, bytes: Uint8Array) => void,
  disconnected: (client: Client) => void,
): InternalClient {
  return (transport, addr = CONTROL_PLANE) => {
    const client = clients.add(transport, addr, CONTROL_PLANE, false, Date.now())
    return { receive: bytes => receive(client, bytes), close: () => disconnected(client) }
  }
}
