/** Opens a connection to another process, with or without TLS. */
import { isIP, type OnReadOpts, Socket } from 'node:net'
import type { ConnectionOptions } from 'node:tls'
import { systemReason } from '../disk/config-files.ts'
import { lookUp } from './look-up.ts'

const HOST_NAME = /^[\w.-]{1,253}$/

export interface DialOptions {
  readonly host: string
  /** The name that `host` was resolved from, if the caller has done that. */
  readonly name?: string
  readonly port: number
  /** The local address to connect from, '' for any. */
  readonly source?: string
  /** Reads into a buffer of the caller, like `onread` of `net.Socket`. */
  readonly onread?: OnReadOpts
}

/**
 * Never throws: every failure is an `error` event. The caller sets the deadline.
 * @param ready called when bytes can be sent: with TLS, after the handshake
 */
export function dial(
  { host, name = host, port, source = '', onread }: DialOptions,
  secure: ConnectionOptions | null,
  ready: () => void,
): Socket {
  const refusal = refuse(host, port, source)
  if (refusal !== null) return new Socket().destroy(new Error(refusal))
  const reading = onread === undefined ? {} : { onread }
  const to = { host, port, lookup: lookUp, ...(source === '' ? {} : { localAddress: source }) }
  if (secure !== null) {
    const { connect } = process.getBuiltinModule('node:tls')
    // SNI, by which a proxy finds the server; it must not be an address.
    const sni = isIP(name) === 0 && HOST_NAME.test(name) ? { servername: name } : {}
    return connect({ ...secure, ...to, ...sni, ...reading } as ConnectionOptions).once('secureConnect', ready)
  }
  const socket = new Socket(reading as ConstructorParameters<typeof Socket>[0])
  return socket.connect(to).once('connect', ready)
}

/** What Node would throw an exception for. */
function refuse(host: string, port: number, source: string): string | null {
  if (!Number.isInteger(port) || port < 0 || port > 65535) return `Invalid port ${port}`
  if (host.includes('\0')) return 'Invalid host name'
  return source === '' || isIP(source) !== 0 ? null : `bind-source-addr is not an IP address: ${source}`
}

/** Why a connection failed, in one line: the words of the system (Connection refused) or of OpenSSL. */
export function failureOf(error: Error): string {
  // A host name with several addresses has an error for each.
  if (error instanceof AggregateError) return failureOf(error.errors[0])
  const { library, reason } = error as { library?: string; reason?: string }
  if (library !== undefined && reason !== undefined) return reason
  // Node's advice to trust the system's CAs is wrong here: only the directives name CAs.
  return systemReason(error).replace(/; if the root CA is installed locally.*/, '')
}
