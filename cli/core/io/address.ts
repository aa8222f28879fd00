/** Addresses and URLs as users write them. No error repeats what it was given: a password may be in it. */
import { isIPv6 } from 'node:net'
import { lowerCase } from '../../../shared/bytes/ascii.ts'
import { Mistake } from '../errors/mistake.ts'

export type Address = { readonly host: string; readonly port: number } | { readonly path: string }

export interface Login {
  /** '' for the default user. */
  readonly user: string
  readonly password: string
  /** Without this, it may be sent anywhere. */
  readonly isFor?: (address: Address) => boolean
}

/** What a URL or a list of addresses says. */
export interface Named {
  readonly addresses: Address[]
  readonly tls?: boolean
  /** The scheme says that the addresses are sentinels. */
  readonly sentinels?: boolean
  readonly login?: Login | undefined
  readonly name?: string | undefined
  readonly db?: string | undefined
}

export const SERVER_PORT = 6379
export const SENTINEL_PORT = 26379

export function addressText(address: Address): string {
  if ('path' in address) return address.path
  return address.host.includes(':') ? `[${address.host}]:${address.port}` : `${address.host}:${address.port}`
}

export function parsePort(text: string): number {
  const port = /^\d{1,5}$/.test(text) ? Number(text) : 0
  if (port < 1 || port > 65535) throw new Mistake('A port must be a number from 1 to 65535.')
  return port
}

/** `host:port`, `host`, `port`, `[::1]:port`, or the path of a unix socket. */
export function parseAddress(text: string, defaultPort: number): Address {
  if (/^\.{0,2}\//.test(text)) return { path: text }
  if (/^\d+$/.test(text)) return { host: '127.0.0.1', port: parsePort(text) }
  if (isIPv6(text)) return { host: text, port: defaultPort }
  const [, v6, host, port] = /^(?:\[([\w:.%]+)\]|([\w.-]*))(?::([^:@/]*))?$/.exec(text) ?? []
  if (text === '' || (v6 ?? host) === undefined) {
    throw new Mistake('An address must be host:port, a URL such as redis://host:port, or ./path of a socket.')
  }
  return { host: v6 ?? (host || '127.0.0.1'), port: port === undefined ? defaultPort : parsePort(port) }
}

/** A URL, or addresses; both may list several, with commas. */
export function parseNamed(text: string, defaultPort: number): Named {
  const [, scheme, rest] = /^([a-z][a-z+]*):\/\/(.*)$/is.exec(text) ?? []
  if (scheme === undefined) return { addresses: text.split(',').map(each => parseAddress(each, defaultPort)) }
  const known = /^(?:(?:redis|valkey)(s)?(\+sentinel)?|(unix))$/.exec(lowerCase(scheme))
  if (known === null) {
    throw new Mistake(`${scheme}:// is not known: use redis://, rediss://, valkey://, valkeys:// or unix://.`)
  }
  const [, secure, sentinel, unix] = known
  const [first, ...others] = rest!.split(`,${scheme}://`)
  // The last @ ends the password, so that one with @ or / in it works without escapes.
  const at = first!.lastIndexOf('@')
  const login = at < 0 ? undefined : parseLogin(first!.slice(0, at))
  const [place = '', query] = first!.slice(at + 1).split('?')
  const parameters = new URLSearchParams(query)
  if ([...parameters.keys()].some(key => key !== 'db')) {
    throw new Mistake('The only parameter that a URL may have is db; the others have flags (see --help).')
  }
  if (unix !== undefined) {
    return { addresses: [{ path: decoded(place) }], login, db: parameters.get('db') ?? undefined }
  }
  const [hosts = '', ...path] = place.split('/')
  const sentinels = sentinel !== undefined
  const name = sentinels ? decoded(path.shift() ?? '') || undefined : undefined
  const port = sentinels ? SENTINEL_PORT : defaultPort
  const addresses = [
    ...hosts.split(',').map(each => parseAddress(each || '127.0.0.1', port)),
    ...others.flatMap(other => parseNamed(`${scheme}://${other}`, defaultPort).addresses),
  ]
  const db = path.join('/') || (parameters.get('db') ?? undefined)
  return { addresses, tls: secure !== undefined, sentinels, login, name, db }
}

/** As in redis-cli, a single word is the password. */
function parseLogin(text: string): Login {
  const colon = text.indexOf(':')
  return { user: decoded(text.slice(0, Math.max(0, colon))), password: decoded(text.slice(colon + 1)) }
}

function decoded(text: string): string {
  try {
    return decodeURIComponent(text)
  } catch {
    throw new Mistake('The URL has a % that begins no escape; write it as %25.')
  }
}

/** Of a host as people write it, so also by name. */
export function isLoopbackHost(host: string): boolean {
  return /^(127\.[\d.]+|::1|localhost)$/.test(host)
}
