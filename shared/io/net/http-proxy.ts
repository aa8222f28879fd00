/**
 * The proxy for an HTTP request, from `http_proxy`, `https_proxy` and `no_proxy`. Node reads these too, but
 * people write them for curl, for which a name in `no_proxy` includes its subdomains, an entry may be a
 * network or follow a blank, and a proxy needs no scheme. What only Node understands, such as a port, still
 * counts.
 */
import { BlockList, isIP } from 'node:net'
import { lowerCase } from '../../bytes/ascii.ts'

function variable(name: string, upper: string): string {
  return process.env[name] || process.env[upper] || ''
}

/** For the option `proxyEnv` of an agent. Undefined if the request goes directly. */
export function proxyEnvFor({ hostname, protocol }: URL): Record<string, string> | undefined {
  const proxy =
    protocol === 'https:' ? variable('https_proxy', 'HTTPS_PROXY') : variable('http_proxy', 'HTTP_PROXY')
  const exempt = lowerCase(variable('no_proxy', 'NO_PROXY')).split(/[ \t,]+/)
  if (proxy === '' || exempt.some(entry => covers(entry, bare(hostname)))) return undefined
  const url = proxy.includes('://') ? proxy : `http://${proxy}`
  return { http_proxy: url, https_proxy: url, no_proxy: exempt.join() }
}

/** Without the brackets of an IPv6 address, or the dots at the ends of a name. */
function bare(host: string): string {
  return host.replace(/^[[.]|[\].]$/g, '')
}

function covers(entry: string, host: string): boolean {
  if (entry === '*') return true
  const [name = '', bits] = entry.split('/').map(bare)
  const version = isIP(host)
  if (version === 0) return name !== '' && (host === name || host.endsWith(`.${name}`))
  const most = version === 4 ? 32 : 128
  const length = bits === undefined ? most : Number(/^\d+$/.exec(bits)?.[0])
  if (isIP(name) !== version || !(length <= most)) return false
  const [network, family] = [new BlockList(), version === 4 ? 'ipv4' : 'ipv6'] as const
  network.addSubnet(name, length, family)
  return network.check(host, family)
}
