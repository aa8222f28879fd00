/*
 * The DNS of a network of containers, for local processes: names from a file of `{ name: address }`. The
 * processes preload this module (dns-environment.ts). Other names are resolved by the system.
 */
import dns from 'node:dns'
import { readFileSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'

type Callback = (error: Error | null, address?: unknown, family?: number) => void

const path = process.env.CLUSTER_HOSTS ?? ''

/** Undefined: not a name of the cluster. Null: a name of the cluster without an address. */
function find(name: string): string | null | undefined {
  if (path === '') return undefined
  const hosts = JSON.parse(readFileSync(path, 'utf8')) as Record<string, string>
  const known = hosts[name.replace(/\.$/, '').toLowerCase()]
  return known ?? (/\.svc\.cluster\.local\.?$/.test(name) ? null : undefined)
}

function missing(name: string): Error {
  return Object.assign(new Error(`getaddrinfo ENOTFOUND ${name}`), {
    code: 'ENOTFOUND',
    errno: -3008,
    syscall: 'getaddrinfo',
    hostname: name,
  })
}

const systemLookup = dns.lookup
const systemPromise = dns.promises.lookup

function lookup(name: string, options: unknown, callback?: Callback): void {
  const done = (typeof options === 'function' ? options : callback) as Callback
  const all = typeof options === 'object' && options !== null && (options as { all?: boolean }).all === true
  const address = find(name)
  if (address === undefined) {
    const args = [name, options, callback].filter(arg => arg !== undefined)
    ;(systemLookup as unknown as (...args: unknown[]) => void)(...args)
  } else if (address === null) setImmediate(done, missing(name))
  else if (all) setImmediate(done, null, [{ address, family: 4 }])
  else setImmediate(done, null, address, 4)
}

dns.lookup = lookup as unknown as typeof dns.lookup
dns.promises.lookup = (async (name: string, options: never) => {
  const address = find(name)
  if (address === undefined) return systemPromise(name, options)
  if (address === null) throw missing(name)
  return { address, family: 4 }
}) as unknown as typeof dns.promises.lookup
syncBuiltinESMExports()
