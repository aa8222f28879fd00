/**
 * A port on loopback that leads to the source, for the link of replication and for relayed clients. It has
 * the release's TLS on this side and the source's on the other, so the two need have nothing in common. It
 * logs nobody in.
 */
import { once } from 'node:events'
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net'
import { createServer as createTlsServer } from 'node:tls'
import { dial, failureOf } from '../../../shared/io/net/dial.ts'
import { configured, type Pod } from '../pod.ts'
import type { Source } from './source.ts'

const REPORT_MS = 5000
const KEEPALIVE_MS = 15_000

interface Tunnel {
  readonly host: string
  readonly port: number
  /** Open connections go on. */
  close(): void
}

export async function openTunnel(pod: Pod, source: Source, log: (text: string) => void): Promise<Tunnel> {
  let reportAt = 0
  const report = (error: Error): void => {
    if (performance.now() < reportAt) return
    reportAt = performance.now() + REPORT_MS
    log(`A connection to ${source.host}:${source.port} has failed: ${failureOf(error)}`)
  }
  const listener = listenerOf(pod, near => {
    const far = dial(source, source.secure, () => {})
    for (const socket of [near, far]) socket.setNoDelay(true).setKeepAlive(true, KEEPALIVE_MS)
    far.on('error', report).on('close', () => near.destroySoon())
    near.on('error', () => {}).on('close', () => far.destroy())
    // The replies to a client's last requests come after its end.
    near.allowHalfOpen = true
    near.pipe(far).pipe(near)
  })
  await once(listener.listen(0, '127.0.0.1').unref(), 'listening')
  const { address, port } = listener.address() as AddressInfo
  return { host: address, port, close: () => listener.close() }
}

function listenerOf(pod: Pod, accept: (socket: Socket) => void): Server {
  if (pod.secure === null) return createServer(accept)
  const { ca, cert, key } = pod.secure
  return createTlsServer({ ca, cert, key, requestCert: configured(pod, 'tls-auth-clients') !== 'no' }, accept)
}
