/**
 * What the proxies have told this node of themselves. A silent one is remembered for a while. One that was
 * installed beside a node is remembered as long as its host has a node. Nothing of that is saved.
 */
import { admitsProof, CERTIFICATE, proofOf } from '../../../shared/acl/log-in.ts'
import { type Client, clientState } from '../../../shared/client/client.ts'
import { distinctProxies, ofShardProxies } from '../../../shared/health/shard-proxies.ts'
import {
  type HeardProxy,
  type ProxyLogin,
  readShardProxy,
  type ShardProxy,
} from '../../../shared/replication/briefing.ts'
import type { Server } from '../../engine/server.ts'
import type { Cluster } from '../cluster.ts'

/** A host that has lost power closes no connection. */
const SILENCE_MS = 5000
const KEPT_MS = 300_000
const PROXIES_MAX = 4096

interface Entry {
  readonly proxy: ShardProxy
  readonly client: Client
  readonly at: number
  readonly wasBesideNode: boolean
}

export class ProxyRoll {
  /** By run ID, the longest silent first. */
  private readonly entries = new Map<string, Entry>()
  private readonly server: Server
  private readonly cluster: Cluster

  constructor(server: Server, cluster: Cluster) {
    this.server = server
    this.cluster = cluster
  }

  /** @param details as JSON */
  note(client: Client, details: string): void {
    const proxy = readShardProxy(details)
    if (proxy === null) return
    const { entries } = this
    const before = entries.get(proxy.runId)
    if (before?.client !== client) this.forget(proxy)
    entries.delete(proxy.runId)
    const wasBesideNode = before?.wasBesideNode || (proxy.borrowsLogin && this.hasNodeAt(proxy.host))
    entries.set(proxy.runId, { proxy, client, at: this.now, wasBesideNode })
    if (entries.size > PROXIES_MAX) entries.delete(entries.keys().next().value!)
  }

  list(): HeardProxy[] {
    this.forget()
    return [...this.entries.values()].map(entry => ({
      ...entry.proxy,
      isWatching: this.isWatching(entry),
      ageMs: Math.floor(this.now - entry.at),
      login: this.loginOf(entry.client),
    }))
  }

  /** Those that are connected, and still ask. */
  watching(): Pick<Entry, 'client' | 'proxy'>[] {
    return [...this.entries.values()].filter(entry => this.isWatching(entry))
  }

  /** The codes of what is wrong with them. */
  conditions(takesWrites: boolean): string[] {
    return [...ofShardProxies(distinctProxies(this.list()), takesWrites)].map(({ code }) => code)
  }

  private get now(): number {
    return this.server.keyspace.state.steadyNow
  }

  private isWatching({ at, client }: Entry): boolean {
    return !client.has(clientState.closed) && this.now - at < SILENCE_MS
  }

  /** @param successor takes the place of silent ones at its address */
  private forget(successor?: ShardProxy): void {
    for (const [runId, entry] of this.entries) {
      if (this.isWatching(entry)) continue
      const { host, port } = entry.proxy
      const isMissed = entry.wasBesideNode ? this.hasNodeAt(host) : this.now - entry.at <= KEPT_MS
      if (!isMissed || (host === successor?.host && port === successor.port)) this.entries.delete(runId)
    }
  }

  private hasNodeAt(host: string): boolean {
    return this.cluster.state.members.values().some(({ hostname, ip }) => host === ip || host === hostname)
  }

  /** A rotation makes the new password the user's last. After it, no connection goes without one. */
  private loginOf(client: Client): ProxyLogin {
    const { sharedUsers, users } = this.server.host
    const [user, proof] = [users.get(client.user), proofOf(client)]
    if (user === undefined || !admitsProof(user, proof, sharedUsers)) return 'refused'
    const isLast = proof !== '' && proof === (user.hashes().at(-1) ?? proof)
    return isLast || proof === CERTIFICATE ? 'current' : 'old'
  }
}
