/* Which processes run on which host, with their ports and paths: from the flags of `holdfast init`. */

import { isIP, isIPv6, SocketAddress } from 'node:net'
import { BUS_PORT_OFFSET } from '../../server/cluster/names.ts'
import { QUORUM_MODES } from '../../server/config/settings.ts'
import { MEMBERS_MAX } from '../../server/quorum/sync-set.ts'
import { lowerCase, trim } from '../../shared/bytes/ascii.ts'
import type { Program } from '../become.ts'
import type { Place } from '../core/deployment/model.ts'
import { Mistake } from '../core/errors/mistake.ts'
import { isLoopbackHost, SENTINEL_PORT, SERVER_PORT } from '../core/io/address.ts'
import { cacheConflict } from '../core/local/cache.ts'
import { masterName, proxyOffset } from '../core/local/layout.ts'
import { SHARD_PROXY_OFFSET } from '../core/local/shard-proxy.ts'
import { count } from '../core/output/output.ts'

/** On the hosts, as in examples/deploy. */
export const CONFIG_DIRECTORY = '/etc/holdfast'
export const USER = 'redis'
export const PROXY_FILE = 'proxy.conf'
/** Below CONFIG_DIRECTORY, and below a host's directory in the output. */
export const TLS_FILES = { ca: 'tls/ca.crt', cert: 'tls/tls.crt', key: 'tls/tls.key' } as const

/** The fewest of which a majority outlasts a failure. */
export const COPIES = 3
const SHARDS_MAX = 100
const CONTROL_OFFSET = 3000

export interface InitFlags {
  readonly hosts: readonly string[]
  readonly zones?: readonly string[]
  readonly output: string
  readonly shards?: number
  readonly tls?: boolean
  readonly port?: number | undefined
  readonly sentinelPort?: number | undefined
  readonly proxyPort?: number | undefined
  readonly name?: string | undefined
  readonly password?: string | undefined
  readonly quorumWrites?: string
  readonly cache?: boolean
  readonly standbyOf?: string
  readonly growFrom?: string
  readonly maxmemory?: string
  readonly set?: readonly string[]
  readonly program?: string
  readonly renew?: boolean
  readonly newCa?: boolean
  readonly finish?: boolean
  readonly force?: boolean
  readonly drop?: boolean
}

export interface Service {
  readonly kind: Program
  readonly host: string
  readonly port: number
  readonly controlPort: number
  /** Only in a cluster. */
  readonly busPort?: number
  /** Without `.service`; also the name of its directory in /var/lib. */
  readonly unit: string
  readonly configFile: string
}

export interface Plan {
  readonly hosts: readonly string[]
  /** By host; empty if they are not known. */
  readonly zones: ReadonlyMap<string, string>
  /** Whether the hosts have names, and not IP addresses. */
  readonly hasNames: boolean
  /** With sentinels, the first is the first primary. */
  readonly services: readonly Service[]
  /** 0 with sentinels. */
  readonly shards: number
  readonly tls: boolean
  /** `encrypt-links`; undefined for none. */
  readonly links?: string | undefined
  readonly name: string
  readonly quorumWrites: string
  readonly cache: boolean
  readonly program: string
}

/**
 * @param nodes those of a cluster that has changed since its first run
 * @throws Mistake
 */
export function planOf(flags: InitFlags, nodes?: readonly Place[]): Plan {
  const { shards = 0, tls = false, name = masterName, cache = false, program = 'holdfast' } = flags
  const { quorumWrites = 'durable' } = flags
  const conflict = cache ? cacheConflict(flags) : undefined
  if (conflict !== undefined) throw new Mistake(conflict)
  const hosts = readHosts(flags.hosts)
  if (!QUORUM_MODES.some(mode => mode === quorumWrites)) {
    throw new Mistake(`--quorum-writes must be one of ${QUORUM_MODES.join(', ')}.`)
  }
  if (!/^[\w.-]+$/.test(name)) throw new Mistake('--name may have letters, digits, dots, - and _.')
  if (!/^(holdfast|(\/[\w.@+-]+)+)$/.test(program)) {
    throw new Mistake('--program must be an absolute path of letters, digits and . @ + - _ only.')
  }
  const first = flags.shards === undefined ? withSentinels(hosts, flags) : asCluster(hosts, shards, flags)
  const services = withProxies(nodes?.map(clusterNode) ?? first, hosts, flags)
  const problem = firstPortProblem(services)
  if (problem !== undefined) throw new Mistake(problem)
  const [zones, hasNames] = [readZones(flags.zones, hosts), isIP(hosts[0]!) === 0]
  return { hosts, zones, hasNames, services, shards, tls, name, quorumWrites, cache, program }
}

export function portsOf({ port, controlPort, busPort }: Service): number[] {
  return [port, controlPort, busPort ?? []].flat()
}

function readHosts(lists: readonly string[]): string[] {
  const hosts = lists.flatMap(list => list.split(',')).map(readHost)
  const twin = hosts.find((host, at) => hosts.indexOf(host) !== at)
  if (twin !== undefined) throw new Mistake(`--hosts names ${twin} twice.`)
  if (hosts.length < COPIES) {
    throw new Mistake('--hosts needs three hosts or more, so that a majority is left when one fails.')
  }
  if (hosts.some(isLoopbackHost) && !hosts.every(isLoopbackHost)) {
    throw new Mistake(
      `The other hosts cannot reach ${hosts.find(isLoopbackHost)}; name each as they reach it.`,
    )
  }
  if (new Set(hosts.map(isIP)).size > 1) {
    throw new Mistake('--hosts must be all names, all IPv4 addresses or all IPv6 addresses.')
  }
  return hosts
}

function readZones(lists: readonly string[] = [], hosts: readonly string[]): Map<string, string> {
  const zones = lists.flatMap(list => list.split(',')).map(zone => trim(zone))
  if (lists.length > 0 && zones.length !== hosts.length) {
    const numbers = `${count(zones.length, 'zone')} for ${hosts.length} hosts`
    throw new Mistake(`--zones names ${numbers}; give one for each, in the order of --hosts.`)
  }
  if (!zones.every(zone => /^[\w.-]{1,63}$/.test(zone)))
    throw new Mistake('A zone may have up to 63 letters, digits, dots, - and _.')
  return new Map(zones.map((zone, at) => [hosts[at]!, zone]))
}

/** The error does not repeat the text, which may be a URL with a password. */
function readHost(text: string, at: number): string {
  const host = lowerCase(trim(text)).replace(/^\[(.*)\]$/, '$1')
  const isName = host.length <= 253 && /^(\w[\w-]*\.)*(?!\d+$)\w[\w-]*$/.test(host)
  if (!isName && (isIP(host) === 0 || /^[0.:]+$|%/.test(host))) {
    throw new Mistake(
      `Entry ${at + 1} of --hosts is not a host's name or IP address; a port belongs in --port.`,
    )
  }
  return isIPv6(host) ? new SocketAddress({ address: host, family: 'ipv6' }).address : host
}

function service(kind: Program, host: string, port: number, unit: string, configFile: string): Service {
  return { kind, host, port, controlPort: port + CONTROL_OFFSET, unit, configFile }
}

function withSentinels(hosts: readonly string[], flags: InitFlags): Service[] {
  const { port = SERVER_PORT, sentinelPort = SENTINEL_PORT } = flags
  if (hosts.length > MEMBERS_MAX) throw new Mistake(`More than ${MEMBERS_MAX} hosts need --shards.`)
  return hosts.flatMap(host => [
    service('server', host, port, 'holdfast', 'redis.conf'),
    service('sentinel', host, sentinelPort, 'holdfast-sentinel', 'sentinel.conf'),
  ])
}

function withProxies(
  nodes: readonly Service[],
  hosts: readonly string[],
  flags: InitFlags,
): readonly Service[] {
  const { port = SERVER_PORT, shards } = flags
  const { proxyPort = port + (shards === undefined ? proxyOffset : SHARD_PROXY_OFFSET) } = flags
  const all = [
    ...nodes,
    ...hosts.map(host => service('proxy', host, proxyPort, 'holdfast-proxy', PROXY_FILE)),
  ]
  // A cache's files list the members in this order, and a later run must not change them.
  if (shards === undefined) all.sort((a, b) => hosts.indexOf(a.host) - hosts.indexOf(b.host))
  // A port that nobody has asked for is no reason to refuse the others.
  return (flags.proxyPort === undefined ? firstPortProblem(all) === undefined : proxyPort > 0) ? all : nodes
}

export function hasShardProxies({ shards, services }: Plan): boolean {
  return shards > 0 && services.some(({ kind }) => kind === 'proxy')
}

export function serversIn({ services }: Plan): Service[] {
  return services.filter(({ kind }) => kind === 'server')
}

/** No host gets more nodes than there are shards, so `cluster create` can keep those of one apart. */
function asCluster(hosts: readonly string[], shards: number, flags: InitFlags): Service[] {
  if (shards < 1 || shards > SHARDS_MAX)
    throw new Mistake(`--shards must be a number from 1 to ${SHARDS_MAX}.`)
  if ((flags.sentinelPort ?? flags.name) !== undefined) {
    throw new Mistake('A cluster has no sentinels, so --shards goes with neither --sentinel-port nor --name.')
  }
  if (hosts.length > shards * COPIES) {
    throw new Mistake(
      `The ${shards * COPIES} servers of ${count(shards, 'shard')} are too few for ${hosts.length} hosts.`,
    )
  }
  if (shards < COPIES && flags.quorumWrites === 'no') {
    throw new Mistake('Without quorum writes a cluster needs three shards to fail over.')
  }
  return Array.from({ length: shards * COPIES }, (_, at) => {
    const port = (flags.port ?? SERVER_PORT) + Math.floor(at / hosts.length)
    return clusterNode({ host: hosts[at % hosts.length]!, port })
  })
}

export function clusterNode({ host, port }: Place): Service {
  const node = service('server', host, port, `holdfast-${port}`, `redis-${port}.conf`)
  return { ...node, busPort: port + BUS_PORT_OFFSET }
}

/** Neighbours form a shard. */
export function inShards<Node>(nodes: readonly Node[]): Node[][] {
  return [...Map.groupBy(nodes, (_, at) => Math.floor(at / COPIES)).values()]
}

function firstPortProblem(services: readonly Service[]): string | undefined {
  return [...Map.groupBy(services, ({ host }) => host).values()].map(portProblem).find(Boolean)
}

/** The units may not open a port below 1024. */
function portProblem(ofHost: readonly Service[]): string | undefined {
  const flagOf = ({ kind }: Service): string => (kind === 'server' ? '--port' : `--${kind}-port`)
  for (const each of ofHost) {
    const flag = flagOf(each)
    const wrong = portsOf(each).find(port => port < 1024 || port > 65535)
    if (wrong !== undefined)
      return `With this ${flag} a ${each.kind} needs the port ${wrong}, which is not from 1024 to 65535.`
    const first = ofHost.find(other => portsOf(other).some(port => portsOf(each).includes(port)))!
    if (first !== each)
      return `${flagOf(first)} and ${flag} share a port: each also takes the one ${CONTROL_OFFSET} higher.`
  }
  return undefined
}
