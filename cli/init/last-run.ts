/* What an earlier run of `holdfast init` has left in the output. */
import type { Layout, LayoutChange } from '../jobs/cluster/layout.ts'
import type { Output } from './output.ts'
import { COPIES, inShards, PROXY_FILE } from './plan.ts'
import { installedConfigs } from './systemd.ts'

/** The directories of former hosts stay, so they do not tell. */
const HOSTS_FILE = '.hosts'
/**
 * The run before the last change of hosts or shards: a line of hosts, and one with the ID. For a cluster two
 * more have its nodes before and after that change, shard by shard.
 */
export const FORMER_FILE = '.former-hosts'
const HOST = /[\w.:-]+/g
const NODE = /([\w.:-]+)\/(\d+)/g

export interface LastRun {
  /** Empty if there was none. */
  readonly hosts: readonly string[]
  /** The files of 0.4.0 have none. */
  readonly deploymentId: string | undefined
  /** All its configuration files. */
  readonly files?: readonly string[]
  readonly text?: string
  readonly isCache?: boolean
  readonly hasSentinels?: boolean
  /** The lowest port of a cluster's nodes. */
  readonly port?: number | undefined
  /** Only of a cluster; 0 if it has no proxies. */
  readonly proxyPort?: number | undefined
  /** The steps from these hosts were printed before. */
  readonly isRepeated?: boolean
  /** In a cluster, how the nodes have changed since. */
  readonly nodes?: LayoutChange | undefined
}

export function lastRunIn(output: Output): LastRun {
  const installerOf = (host: string): string | undefined => output.read(`${host}/install.sh`)
  const hosts = output.read(HOSTS_FILE)?.match(HOST) ?? output.entries().filter(installerOf)
  const files = hosts.flatMap(host => installedConfigs(installerOf(host)).map(name => `${host}/${name}`))
  const text = files.map(file => output.read(file)).join('\n')
  const [proxy = ''] = files.filter(isOfProxy).map(file => output.read(file))
  const proxyPort = Number(/^(?:tls-)?port ([1-9]\d*)$/m.exec(proxy)?.[1] ?? 0)
  const ports = files.flatMap(file => /\/redis-(\d+)\.conf$/.exec(file)?.[1] ?? []).map(Number)
  return {
    hosts,
    files,
    text,
    hasSentinels: files.some(file => file.endsWith('/sentinel.conf')),
    port: ports.length > 0 ? Math.min(...ports) : undefined,
    proxyPort: /^cluster-enabled yes$/m.test(text) ? proxyPort : undefined,
    isCache: /^cache-mode yes$/m.test(text),
    deploymentId: /^deployment-id (.+)$/m.exec(text)?.[1],
  }
}

function isOfProxy(file: string): boolean {
  return file.endsWith(`/${PROXY_FILE}`)
}

/** Returns the run from which the next steps lead. Nothing here tells whether a change was carried out. */
export function noteHosts(
  output: Output,
  last: LastRun,
  hosts: readonly string[],
  nodes?: LayoutChange,
): LastRun {
  output.put(HOSTS_FILE, `${hosts.join('\n')}\n`, true)
  if (last.hosts.length === 0) return last
  const ofNodes = last.files?.filter(file => !isOfProxy(file))
  const hasOtherShards = nodes !== undefined && nodes.to.flat().length !== ofNodes?.length
  if (hasOtherShards || last.hosts.toSorted().join() !== hosts.toSorted().join()) {
    const layouts = nodes === undefined ? [] : [nodes.from, nodes.to].map(layoutText)
    output.put(FORMER_FILE, [last.hosts.join(' '), last.deploymentId ?? '', ...layouts, ''].join('\n'), true)
    return { ...last, nodes }
  }
  return { ...(formerRunIn(output) ?? last), nodes }
}

export function formerRunIn(output: Output): LastRun | undefined {
  const [line, id, ...layouts] = output.read(FORMER_FILE)?.split('\n') ?? []
  const hosts = line?.match(HOST)
  if (!hosts) return undefined
  const [from, to] = layouts.map(layoutIn)
  return { hosts, deploymentId: id || undefined, isRepeated: true, nodes: from && to && { from, to } }
}

function layoutText(layout: Layout): string {
  return layout.flatMap(shard => shard.map(({ host, port }) => `${host}/${port}`)).join(' ')
}

function layoutIn(line: string): Layout | undefined {
  const nodes = [...line.matchAll(NODE)].map(([, host, port]) => ({ host: host!, port: Number(port) }))
  return nodes.length > 0 && nodes.length % COPIES === 0 ? inShards(nodes) : undefined
}
