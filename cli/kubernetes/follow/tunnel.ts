/**
 * A port on loopback that leads to the source's primary, for the link of replication and for relayed clients.
 * It has the release's TLS on this side and the source's on the other, so the two need have nothing in
 * common. It logs nobody in. When the primary is deposed its connections end at once, and new ones wait for
 * the next.
 */
import { once } from 'node:events'
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net'
import { createServer as createTlsServer } from 'node:tls'
import { dial, failureOf } from '../../../shared/io/net/dial.ts'
import { configured, type Pod } from '../pod.ts'
import type { Source } from './source.ts'
import { SourcePrimary } from './source-primary.ts'

const REPORT_MS = 5000
const KEEPALIVE_MS = 15_000
const HOLD_MS = 10_000

interface Tunnel {
  readonly host: string
  readonly port: number
  /** Open connections go on. */
  close(): void
}

export async function openTunnel(pod: Pod, source: Source, log: (text: string) => void): Promise<Tunnel> {
  const primary = new SourcePrimary(pod, source, log)
  const open = new Set<Socket>()
  primary.on('change', () => {
    for (const far of open) far.destroy()
  })
  let reportAt = 0
  const listener = listenerOf(pod, async near => {
    // The replies to a client's last requests come after its end.
    near.on('error', () => {}).allowHalfOpen = true
    if (primary.present === null) await primary.within(HOLD_MS)
    const to = primary.present
    if (to === null || near.destroyed) return void near.destroy()
    const far = dial(to, source.secure, () => {})
    open.add(far)
    for (const socket of [near, far]) socket.setNoDelay(true).setKeepAlive(true, KEEPALIVE_MS)
    far.on('error', error => {
      if (performance.now() < reportAt) return
      reportAt = performance.now() + REPORT_MS
      log(`A connection to ${to.host}:${to.port} has failed: ${failureOf(error)}`)
    })
    far.on('close', () => open.delete(far) && near.destroySoon())
    near.on('close', () => far.destroy())
    near.pipe(far).pipe(near)
  })
  await once(listener.listen(0, '127.0.0.1').unref(), 'listening')
  const { address, port } = listener.address() as AddressInfo
  const close = (): void => {
    listener.close()
    primary[Symbol.dispose]()
  }
  return { host: address, port, close }
}

function listenerOf(pod: Pod, accept: (socket: Socket) => void): Server {
  if (pod.secure === null) return createServer(accept)
  const { ca, cert, key } = pod.secure
  return createTlsServer({ ca, cert, key, requestCert: configured(pod, 'tls-auth-clients') !== 'no' }, accept)
}
