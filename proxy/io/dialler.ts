/** The proxy's connections to servers and sentinels, which never keep the buffer that is sent. */
import type { ConnectionOptions, SecureContext } from 'node:tls'
import { Dialled } from '../../shared/io/net/dialled.ts'
import { writeCopy } from '../../shared/io/net/write-copy.ts'
import type { Tls } from '../../shared/io/tls/tls.ts'
import type { ProxyPorts } from '../core/ports.ts'

class Outgoing extends Dialled {
  protected override enqueue(bytes: Uint8Array): boolean {
    writeCopy(this.socket, bytes)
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
  return (to, events, as) => new Outgoing(to, as === 'probe' ? null : as ? anonymous() : tls.peers(), events)
}
