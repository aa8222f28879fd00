/**
 * Finds the addresses of a host name. Other code in the process may know them better than the system's
 * resolver, and says so on a channel of node:diagnostics_channel: the program of a pod
 * (cli/kubernetes/pod-names.ts) is a bundle of its own, and shares no module with the server.
 */
import { channel } from 'node:diagnostics_channel'
import { isIP, type LookupFunction } from 'node:net'

export const NAME_CHANNEL = 'holdfast.name'

export interface NameNews {
  readonly name: string
  /** Set by a subscriber. It never rejects; null leaves the name to the system after all. */
  addresses: Promise<readonly string[] | null> | null
}

const names = channel(NAME_CHANNEL)

/** For the option `lookup` of sockets. */
export const lookUp: LookupFunction = (name, options, done) => {
  // Loaded here, as node:net does: a process that dials only addresses never needs it.
  const { lookup } = process.getBuiltinModule('node:dns')
  const news: NameNews = { name, addresses: null }
  names.publish(news)
  if (news.addresses === null) return lookup(name, options, done)
  void news.addresses.then(addresses => {
    if (addresses === null) return lookup(name, options, done)
    const found = addresses.map(address => ({ address, family: isIP(address) }))
    const [first] = found
    if (first === undefined) done(notFound(name), [])
    else if (options.all) done(null, found)
    else done(null, first.address, first.family)
  })
}

/** The first address of a name; rejects if it has none. */
export function addressOf(name: string): Promise<string> {
  return new Promise((resolve, reject) =>
    lookUp(name, {}, (error, address) => (error === null ? resolve(address as string) : reject(error))),
  )
}

function notFound(hostname: string): NodeJS.ErrnoException {
  const [syscall, code] = ['getaddrinfo', 'ENOTFOUND']
  return Object.assign(new Error(`${syscall} ${code} ${hostname}`), { syscall, code, hostname })
}
