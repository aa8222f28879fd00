/** How a client has connected, which decides the ports and addresses that it is told. */
import type { Client } from '../../shared/client/client.ts'
import type { ConfigStore } from '../../shared/config/store.ts'

export function usesTls(store: ConfigStore, { unixSocket, laddr }: Client): boolean {
  const tlsPort = store.number('tls-port')
  // A client of the unix socket or of the control plane is told the port that there is.
  return tlsPort !== 0 && (store.number('port') === 0 || (!unixSocket && laddr.endsWith(`:${tlsPort}`)))
}

export function usesIpv6({ laddr }: Client): boolean {
  return laddr.startsWith('[')
}
