/*
 * The appliance in a data directory, as the target of a tool. Its ports alone prove nothing: while a node is
 * down, anybody may listen there. A node is the process in its pid file.
 */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { ConnectionOptions } from 'node:tls'
import { Mistake } from '../errors/mistake.ts'
import { type Address, addressText, type Login } from '../io/address.ts'
import { Access, accessOf } from './access.ts'
import {
  holdsAppliance,
  keptPorts,
  keptProxyPort,
  keptShards,
  nodePid,
  openMark,
  pageLink,
  resolveDirectory,
} from './directory.ts'
import { keptPartner } from './identity.ts'
import { host, type Layout, layout, masterName, type Node, proxyIn } from './layout.ts'
import { authorityOf, clientTls } from './tls.ts'
import { USUAL } from './wording.ts'

export class LocalAppliance {
  /** As the user has named it. */
  readonly data: string
  readonly isCluster: boolean
  readonly tls: ConnectionOptions | null
  private readonly plan: Layout

  private constructor(data: string, directory: string, shards = keptShards(directory) ?? 0) {
    const { port, sentinelPort = shards > 0 ? 0 : undefined } = keptPorts(directory, shards)
    if (port === undefined || sentinelPort === undefined) {
      throw new Mistake(`The ports of the appliance in ${data} cannot be read there; name a target.`)
    }
    this.data = data
    this.isCluster = shards > 0
    this.plan = layout({ ...USUAL, port, sentinelPort, shards }, directory)
    this.tls = clientTls(this.plan)
  }

  /**
   * Undefined if `holdfast up` has not run there: a directory of that name may be anybody's.
   * @param shards during a growth to shards, which of its two deployments is meant
   */
  static in(data: string, shards?: number): LocalAppliance | undefined {
    const directory = resolveDirectory(data, 'holdfast')
    return holdsAppliance(directory) ? new LocalAppliance(data, directory, shards) : undefined
  }

  /** Where a tool begins: the sentinels, or the nodes of a cluster. */
  get entries(): { host: string; port: number }[] {
    const nodes = this.plan.nodes.filter(({ kind }) => this.isCluster || kind === 'sentinel')
    return nodes.map(({ port }) => ({ host, port }))
  }

  /** Undefined if it has none. */
  get proxy(): { url: string; running: boolean } | undefined {
    const url = proxyUrl(this.plan)
    const running = nodePid(proxyIn(this.plan.dataDirectory)) !== undefined
    return url === undefined ? undefined : { url, running }
  }

  /** For applications, without the password. */
  get url(): string {
    return applicationUrl(this.plan)
  }

  /** The link to the topology page, with its token. */
  get page(): string {
    return pageLink(this.nodeAt(this.running[0] ?? this.entries[0]!)!)
  }

  /** That of the servers' user `default`, if a file holds it in clear. */
  get password(): string | undefined {
    const all = accessOf(this.plan.nodes)
    const servers = all.filter(({ node }) => node.kind === 'server')
    // A node that is down, or a spare, may have missed a change.
    const running = servers.filter(({ node }) => nodePid(node) !== undefined)
    return (running[0] ?? servers[0]!).password(all)
  }

  get isOpen(): boolean {
    return this.firstServer.isOpen
  }

  /** It has no password, and the user has not chosen that. */
  get lacksPassword(): boolean {
    return this.isOpen && !existsSync(openMark(this.plan.dataDirectory))
  }

  /** Its configuration file. */
  get firstServer(): Access {
    return new Access(this.plan.nodes[0]!)
  }

  /** Those of `entries` that run. */
  get running(): Address[] {
    return this.entries.filter(address => nodePid(this.nodeAt(address)!) !== undefined)
  }

  /** @throws Mistake if no node runs */
  expectRunning(): void {
    if (this.plan.nodes.some(nodePid)) return
    throw new Mistake(`The appliance in ${this.data} is not running; run "holdfast up", or name a target.`)
  }

  nodeAt(address: Address): Node | undefined {
    return this.plan.nodes.find(({ port }) =>
      [`${host}:${port}`, `localhost:${port}`].includes(addressText(address)),
    )
  }

  /** Whether the address is that of a node that does not run. */
  isDown(address: Address): boolean {
    const node = this.nodeAt(address)
    return node !== undefined && nodePid(node) === undefined
  }

  /** Those for its servers and its sentinels. */
  get logins(): Login[] {
    const all = accessOf(this.plan.nodes)
    return [all[0]!, all.at(-1)!].flatMap(access => access.logins(all).slice(0, 1))
  }

  /** `Access.nodeLogin`, or else `loginAt`; for a node that runs. */
  nodeLoginAt(address: Address): Login | undefined {
    const node = this.runningAt(address)
    return node && (new Access(node).nodeLogin ?? this.loginAt(address))
  }

  /** For a member of the other site, to which the nodes give their logins too: a node of the same kind. */
  private runningAt(address: Address): Node | undefined {
    const own = this.nodeAt(address)
    if (own !== undefined) return nodePid(own) === undefined ? undefined : own
    const abroad = keptPartner(this.plan.nodes)?.members.find(
      each => addressText(each) === addressText(address),
    )
    return this.plan.nodes.find(node => node.kind === abroad?.kind && nodePid(node) !== undefined)
  }

  /** The login of the user `default`, for a node that runs. */
  loginAt(address: Address): Login | undefined {
    const node = this.runningAt(address)
    if (node === undefined) return undefined
    const all = accessOf(this.plan.nodes)
    const password = all.find(access => access.node === node)!.password(all)
    return password === undefined ? undefined : { user: '', password }
  }

  /**
   * @param pid `process_id` of what has answered at the address, if it is known
   * @throws Mistake if the address is that of a node, and the node is not there
   */
  expectNode(address: Address, pid: number | null = null): void {
    const node = this.nodeAt(address)
    if (node === undefined) return
    const own = nodePid(node)
    const where = addressText(address)
    const name = join(this.data, node.name)
    if (own === undefined) throw new Mistake(`Cannot connect to ${where}: ${name} is not running.`)
    if (pid !== null && pid !== own) throw new Mistake(`Another server than ${name} is at ${where}.`)
  }
}

/** Without the password. Undefined if the directory has no proxy. */
export function proxyUrl(plan: Layout): string | undefined {
  const port = keptProxyPort(plan)
  return port ? `${authorityOf(plan) === undefined ? 'redis' : 'rediss'}://${host}:${port}` : undefined
}

/** Without the password: that of the proxy, else of the sentinels or of a cluster's first node. */
function applicationUrl(plan: Layout): string {
  const scheme = authorityOf(plan) === undefined ? 'redis' : 'rediss'
  const sentinel = plan.nodes.find(({ kind }) => kind === 'sentinel')
  const direct = sentinel
    ? `${scheme}+sentinel://${host}:${sentinel.port}/${masterName}`
    : `${scheme}://${host}:${plan.nodes[0]!.port}`
  return proxyUrl(plan) ?? direct
}
