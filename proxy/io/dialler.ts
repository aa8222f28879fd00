/** The proxy's connections to servers and sentinels, which write as cheaply as accepted ones. */
import type { ConnectionOptions, SecureContext } from 'node:tls'
import { Dialled } from '../../shared/io/net/dialled.ts'
import { descriptorOf } from '../../shared/io/net/socket-handle.ts'
import { writeCopy } from '../../shared/io/net/write-copy.ts'
import { writeNow } from '../../shared/io/net/write-now.ts'
import type { Tls } from '../../shared/io/tls/tls.ts'
import type { ProxyPorts } from '../core/ports.ts'

class Outgoing extends Dialled {
  /** -1 if bytes must go through the stream; unknown before the first write. */
  private fd: number | undefined

  override send(buf: Uint8Array, start: number, end: number): boolean {
    const { socket } = this
    this.fd ??= 'encrypted' in socket ? -1 : descriptorOf(socket)
    const rest = this.fd < 0 ? start : start + writeNow(socket, this.fd, buf, start, end)
    if (rest < end && socket.writable) writeCopy(socket, buf.subarray(rest, end))
    return true
  }

  override end(linger = false): void {
    if (linger) this.socket.end()
    else super.end()
  }
}

export function dialler(tls: Tls): ProxyPorts['dial'] {
  const contexts = new WeakMap<object, SecureContext>()
  const anonymous = (): ConnectionOptions => {
    const { clientOptions } = tls.current()
    const { cert: _cert, key: _key, ...rest } = clientOptions
    const make = (): SecureContext => process.getBuiltinModule('node:tls').createSecureContext(rest)
    return { ...tls.peers(), secureContext: contexts.getOrInsertComputed(clientOptions, make) }
  }
  return (to, events, isAnonymous) => new Outgoing(to, isAnonymous ? anonymous() : tls.peers(), events)
}
