/**
 * The proxies that watch this node. Each asks every second, and gets the node's view of the cluster if that
 * has changed. A change of a primary or of a slot's owner is sent without waiting for the question.
 */
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import { type Client, clientState } from '../../../shared/client/client.ts'
import type { ClusterView, NodeView, ShardView } from '../../../shared/resp/proxy-shards.ts'
import type { Server } from '../../engine/server.ts'
import type { Cluster } from '../cluster.ts'
import { NodeFlag } from '../cluster-node.ts'
import type { GossipNode } from '../core/state.ts'
import { ProxyRoll } from './proxy-roll.ts'
import { RemoteAudience } from './remote-audience.ts'

export class ProxyViews {
  readonly roll: ProxyRoll
  readonly audience: RemoteAudience = new RemoteAudience(() =>
    this.roll.watching().map(({ client }) => client),
  )
  /** The last view that each has got. */
  private readonly watchers = new Map<Client, string>()
  private readonly server: Server
  private readonly cluster: Cluster
  private readonly deploymentId: () => string

  constructor(server: Server, cluster: Cluster, deploymentId: () => string) {
    this.roll = new ProxyRoll(server, cluster)
    this.server = server
    this.cluster = cluster
    this.deploymentId = deploymentId
    cluster.topology.onChange.push(() => this.tell())
  }

  /** The view as JSON, or '' if that proxy has it. */
  ask(client: Client, details: string): string {
    const view = this.view()
    const isKnown = view === this.watchers.get(client)
    this.forgetClosed()
    this.watchers.set(client, view)
    this.roll.note(client, details)
    return isKnown ? '' : view
  }

  /**
   * A field of INFO, from which a proxy counts each client once: the legs at this node, and then the run ID,
   * the clients and the subscribers of each proxy.
   */
  describeClients(legs: number): string {
    const proxies = this.roll.watching().map(({ proxy }) => proxy)
    return [legs, ...proxies.map(each => `${each.runId} ${each.clients} ${each.subscribers ?? 0}`)].join()
  }

  private forgetClosed(): void {
    for (const client of this.watchers.keys())
      if (client.has(clientState.closed)) this.watchers.delete(client)
  }

  private tell(): void {
    this.forgetClosed()
    if (this.watchers.size === 0) return
    const view = this.view()
    const bytes = latin1Bytes(`$${view.length}\r\n${view}\r\n`)
    for (const [client, told] of this.watchers) {
      if (told !== view) this.server.clients.queue(client, bytes)
      this.watchers.set(client, view)
    }
  }

  private view(): string {
    const { host, runId, settings, store } = this.server
    const { members, myself, options } = this.cluster.state
    const ranges = Map.groupBy(this.cluster.ranges(), ({ owner }) => owner)
    const isKnown = (node: GossipNode): boolean => node.isPrimary && !node.has(NodeFlag.handshake)
    const shardOf = (primary: GossipNode): ShardView => ({
      id: primary.shardId,
      term: Number(primary.term < 0n ? primary.configEpoch : primary.term),
      isDown: primary.isFailing,
      slots: ranges.get(primary)?.map(({ first, last }) => [first, last]) ?? [],
      nodes: [primary, ...primary.replicas].map(nodeOf),
    })
    return JSON.stringify({
      deployment: this.deploymentId(),
      id: myself.id,
      runId,
      hosts: [myself.ip, myself.hostname],
      isDrained: options.standing === 'drained',
      shards: [...members.values()].filter(isKnown).map(shardOf),
      needsLogin: host.users.passwordNeeded,
      idleS: settings.timeoutSeconds,
      bulkMax: Math.min(settings.protoMaxBulkLen, Number.MAX_SAFE_INTEGER),
      inputMax: Math.min(store.number('client-query-buffer-limit'), Number.MAX_SAFE_INTEGER),
      requiresFullCoverage: options.requiresFullCoverage,
      takesCensus: true,
    } satisfies ClusterView)
  }
}

/** At the address where the other nodes reach it. */
function nodeOf({ id, ip, tcpPort, tlsPort }: GossipNode): NodeView {
  return { id, host: ip, port: tcpPort, tlsPort }
}
