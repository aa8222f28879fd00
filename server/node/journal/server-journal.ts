/** Attaches the journal to a server: its peers, its conditions and its promotions. */

import { isLoss } from '../../../shared/health/causes.ts'
import { CAUSES } from '../../../shared/health/failovers.ts'
import { entryOf } from '../../../shared/health/listing.ts'
import { SERVER_CODES } from '../../../shared/health/own-conditions.ts'
import { failoverDraft } from '../../../shared/journal/fingerprint.ts'
import type { JournalPeer } from '../../../shared/journal/keeper/exchange.ts'
import { Keeper, TICK_MS } from '../../../shared/journal/keeper/keeper.ts'
import type { JournalPorts } from '../../../shared/journal/keeper/ports.ts'
import {
  headline,
  isOwn,
  LOSS_MS,
  type Look,
  ownSightings,
  SETTLE_MS,
  type Sighting,
} from '../../../shared/journal/sightings.ts'
import { hostAndPort } from '../../../shared/replication/remedies.ts'
import { NodeFlag } from '../../cluster/cluster-node.ts'
import type { GossipNode } from '../../cluster/core/state.ts'
import { addressOf, nameOf } from '../../cluster/shown-names.ts'
import { Subject } from '../../info/subject.ts'
import { Changes, type Node } from './changes.ts'

const COMMAND = ['REPLCONF', 'JOURNAL']

export function attachJournal(node: Node, ports: JournalPorts): void {
  const { deployment, replication, server } = node
  const self = (): string => ownAddress(node, ports.hostName)
  const own = ownSightings(() => new Subject(node.engine.ctx).checkup)
  const keeper = new Keeper({
    program: 'server',
    path: server.store.path('journal-file'),
    store: server.store,
    ports,
    clients: node.engine.ctx.clients,
    deployment: () => deployment.id,
    node: self,
    peers: () => peersOf(node),
    look: () => lookAt(node, self(), own(self())),
  })
  server.journal = new Changes(node, keeper, self)
  ports.timers.every(TICK_MS, () => keeper.tick())
  ports.atExit(() => keeper.finish())
  const { history, link, wiring } = replication
  const primary = (): string => (replication.isReplica() ? hostAndPort(link.host, link.port) : '')
  // The configured role is taken before the journal opens.
  let followed = primary()
  replication.onRole.push(() => {
    const from = followed
    followed = primary()
    if (from === '' || followed !== '') return
    // A replica that is taken out of its cluster replaces nobody.
    if (node.cluster?.state.members.size === 1) return
    // A site that takes over records that when it has succeeded.
    if (node.quorum.memberState.site?.role === 'candidate') return
    const cause = wiring.failovers.accounts.find(({ id }) => id === history.id)?.cause
    const draft = failoverDraft(history.id, from, self(), cause && CAUSES[cause])
    keeper.record(cause === 'handover' ? { ...draft, severity: 'info' } : draft)
  })
}

function ownAddress({ cluster, deployment, quorum: { self }, server }: Node, hostName: string): string {
  const host =
    self.host ||
    deployment.record?.members.find(({ id }) => id === self.id)?.host ||
    server.store.list('bind').find(each => /^[1-9a-z]/.test(each)) ||
    hostName
  return (cluster && addressOf(cluster.state.myself)) || hostAndPort(host, self.port)
}

/** This node of a cluster and those that answer it, by ID. */
function ringOf({ cluster }: Node): GossipNode[] {
  const answers = (each: GossipNode) =>
    each.outbound?.isAnswered && !each.isFailing && !each.has(NodeFlag.handshake)
  return [...(cluster?.state.members.values() ?? [])]
    .filter(each => each === cluster!.state.myself || answers(each))
    .sort((a, b) => (a.id < b.id ? -1 : 1))
}

/** The primary and the replicas; in a cluster also the nodes 1, 2, 4... places further in the ring. */
function peersOf(node: Node): JournalPeer[] {
  const { cluster, replication, server } = node
  const { store } = server
  const peers = new Map<string, JournalPeer>()
  const add = (host: string, port: number, link: unknown): void => {
    const login = [store.text('masteruser'), store.text('masterauth')] as const
    peers.getOrInsert(hostAndPort(host, port), { host, port, login, link, command: COMMAND })
  }
  if (replication.isReplica() && replication.linkUp())
    add(replication.link.host, replication.link.port, replication.history.id)
  for (const each of replication.primary.peers)
    if (each.knowsQuorum && each.port > 0) add(each.ip, each.port, each.client.id)
  const ring = ringOf(node)
  for (let step = 1; step < ring.length; step *= 2) {
    const { ip, id, tcpPort, tlsPort } = ring[(ring.indexOf(cluster!.state.myself) + step) % ring.length]!
    add(ip, store.bool('tls-replication') ? tlsPort : tcpPort, id)
  }
  return [...peers.values()]
}

function lookAt(node: Node, self: string, own: readonly Sighting[]): Look {
  const { cluster, deployment, quorum } = node
  const nodes = [...(cluster?.state.members.values() ?? [])]
  const shard = cluster?.state.myself.shardId
  const isSpareElsewhere = (each: GossipNode): boolean => each.shardId !== shard && each.slotCount === 0
  const rank = cluster
    ? ringOf(node).indexOf(cluster.state.myself)
    : (deployment.voters?.findIndex(({ id }) => id === quorum.self.id) ?? 0)
  return {
    self,
    sightings: [
      ...own.map(each => (each.code === 'cluster-down' ? each : { ...each, shard })),
      ...failedHosts(nodes),
      ...nodes.filter(hasFailed).map(failure),
    ],
    record: deployment.record,
    maybeDrained: deployment.record === null ? [] : nodes.filter(isSpareElsewhere).map(nameOf),
    isWaiting: isWaiting(node, self),
    turnMs: Math.min(Math.max(rank, 0), 3) * TICK_MS,
    delayOf(code, address) {
      if (cluster !== null && isLoss({ code }))
        return SETTLE_MS + 2 * node.server.store.number('cluster-node-timeout')
      return isOwn(code, address, self) && SERVER_CODES.some(each => each === code) ? SETTLE_MS : null
    },
  }
}

/** A member that has lost its disk looks the same to itself, and the others tell of that. */
function isWaiting({ cluster, deployment, quorum, replication }: Node, self: string): boolean {
  const { record, state } = deployment
  if (cluster !== null) return cluster.state.members.size === 1 && cluster.state.myself.slotCount === 0
  // A new server of a standby gets the data without a record of its own site.
  const awaitsSet = state === 'unrecorded' && quorum.state === 'pending' && quorum.admission.awaitsSet
  if (record === null) return state === 'unfounded' || awaitsSet
  return replication.isReplica() && entryOf(record, 'server', self, quorum.self.id) === undefined
}

const hasFailed = (member: GossipNode): boolean => member.has(NodeFlag.fail)

/** The failure of a single node says nothing about its host. */
function failedHosts(nodes: readonly GossipNode[]): Sighting[] {
  return [...Map.groupBy(nodes, ({ hostname, ip }) => hostname || ip)]
    .filter(([host, its]) => host !== '' && its.length > 1 && its.every(hasFailed))
    .map(([address, its]) => {
      const [code, processes] = ['host-down', its.map(nameOf)]
      const text = `${headline(code, address)}: nothing answers at ${processes.join(', ')}.`
      return { code, address, processes, text, severity: 'warning', holdMs: LOSS_MS }
    })
}

function failure(member: GossipNode): Sighting {
  const address = nameOf(member)
  const [code, severity] =
    member.slotCount > 0 ? ['primary-down', 'critical' as const] : ['replica-down', 'warning' as const]
  return {
    code,
    address,
    severity,
    shard: member.shardId,
    holdMs: LOSS_MS,
    text: `${headline(code, address)}.`,
  }
}
