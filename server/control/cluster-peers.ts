/**
 * The routes for which a node asks the others: the bus carries neither their load nor an operator's request.
 * It logs in as it would to replicate, and only where the bus has confirmed the node's ID.
 */
import type { ConnectionOptions } from 'node:tls'
import type { FastifyInstance } from 'fastify'
import { utf8 } from '../../shared/config/split-args.ts'
import type { ConfigStore } from '../../shared/config/store.ts'
import type { Access } from '../../shared/control/access.ts'
import { actionRoute } from '../../shared/control/action-route.ts'
import { byName, flag, orNull, shape, text } from '../../shared/control/answers.ts'
import { STATE } from '../../shared/control/api.ts'
import { runCommand } from '../../shared/control/console.ts'
import { diagnosisRoute } from '../../shared/control/diagnosis-route.ts'
import type { InternalClient } from '../../shared/control/internal-client.ts'
import { ProblemError } from '../../shared/control/problem.ts'
import { ANSWER_MS, type Channel, Sampler, type Source } from '../../shared/control/sampler.ts'
import { seriesRoute } from '../../shared/control/series-route.ts'
import { verdictAnswer, WHOLE_VERDICT } from '../../shared/control/verdict-answer.ts'
import { type Answer, Conversation } from '../../shared/io/net/conversation.ts'
import { httpActor } from '../../shared/journal/entry.ts'
import type { Cluster } from '../cluster/cluster.ts'
import { NodeFlag } from '../cluster/cluster-node.ts'
import type { GossipNode } from '../cluster/core/state.ts'
import type { ProxyRoll } from '../cluster/routing/proxy-roll.ts'
import { nameOf } from '../cluster/shown-names.ts'
import type { ServerJournal } from '../engine/journal.ts'
import { clusterVerdict } from './cluster-verdict.ts'

/** Less than the page waits. */
const ACTION_MS = 3000

interface Peers {
  readonly access: Access
  readonly cluster: Cluster
  readonly proxies: ProxyRoll
  readonly store: ConfigStore
  readonly journal: ServerJournal | null
  readonly internalClient: InternalClient
  /** Returns the current options for TLS with the other nodes; null: without TLS. */
  readonly secure: () => ConnectionOptions | null
}

const REPORT = shape({
  refused: { ...flag, description: 'It does not let masteruser log in, or run INFO.' },
  link_up: { ...orNull(flag), description: "Of a replica's link to its primary." },
  quorum_state: orNull(text),
})

export function peerRoutes(app: FastifyInstance, peers: Peers): void {
  const members = () =>
    [...peers.cluster.state.members.values()].filter(node => !node.has(NodeFlag.handshake))
  const sampler = new Sampler(() => members().map(node => sourceOf(peers, node)))
  app.addHook('onClose', async () => sampler.close())
  seriesRoute(app, sampler)
  const verdict = async () => {
    await sampler.refresh(() => members().flatMap(node => (node.isPrimary ? nameOf(node) : [])))
    return clusterVerdict(peers.cluster, node => sampler.answer(nameOf(node)), peers.proxies.list())
  }
  diagnosisRoute(
    app,
    peers.access,
    () => members().map(node => ({ where: nameOf(node), open: answerMs => open(peers, node, answerMs) })),
    verdict,
    () => peers.journal?.kept,
  )
  const schema = {
    summary: 'What each node has last said about itself, by host:port; null where it has said nothing.',
    tags: ['state'],
    response: { 200: byName(REPORT) },
  }
  app.get('/cluster/reports', { config: STATE, schema }, async () =>
    Object.fromEntries(
      members()
        .map(nameOf)
        .map(name => [name, reportOf(sampler, name)]),
    ),
  )
  const summary = 'The verdict on the cluster, as this node sees it.'
  app.get(
    '/cluster/health',
    { config: STATE, schema: { ...schema, summary, response: { 200: WHOLE_VERDICT } } },
    async () => verdictAnswer(await verdict()),
  )
  actionRoute<{ replica: string }>(app, peers.internalClient, {
    name: 'cluster-failover',
    summary: 'Has the replica with this ID take over its shard, without loss (CLUSTER FAILOVER).',
    body: { required: ['replica'], properties: { replica: text } },
    words: () => ['CLUSTER', 'FAILOVER'],
    async send(words, { replica }, from) {
      const answer = await relay(peers, replica, words)
      // The replica sees only this node's login.
      const text = `A failover to the node ${replica.slice(0, 8)} was asked for.`
      peers.journal?.record({
        kind: 'failover',
        topic: 'action',
        severity: 'info',
        text,
        by: httpActor(from),
      })
      return answer
    },
  })
}

function reportOf(sampler: Sampler, name: string) {
  const { master_link_status: link, quorum_state = null } = sampler.info(name) ?? {}
  return {
    refused: sampler.isRefused(name),
    link_up: link === undefined ? null : link === 'up',
    quorum_state,
  }
}

function sourceOf(peers: Peers, node: GossipNode): Source {
  const { ip, hostname, tcpPort, tlsPort } = node
  return {
    address: nameOf(node),
    aliases: [ip, hostname].flatMap(host => [`${host}:${tcpPort}`, `${host}:${tlsPort}`]),
    open: () => open(peers, node, ANSWER_MS),
  }
}

async function open(peers: Peers, node: GossipNode, answerMs: number): Promise<Channel> {
  const { cluster, store, internalClient } = peers
  if (node === cluster.topology.myself)
    return { ask: (...words) => runCommand(internalClient, ...words), close() {} }
  if (!node.outbound?.isAnswered) throw new Error('it does not answer on the bus')
  const secure = peers.secure()
  const port = store.bool('tls-replication') ? node.tlsPort : node.tcpPort
  const login = [utf8(store.text('masteruser')), utf8(store.text('masterauth'))] as const
  return Conversation.open({ host: node.ip, port }, answerMs, login, secure)
}

async function relay(peers: Peers, id: string, words: string[]): Promise<Answer> {
  const node = peers.cluster.node(id)
  if (node === null) throw new ProblemError(404, 'the cluster has no node with this ID')
  let channel: Channel | undefined
  try {
    channel = await open(peers, node, ACTION_MS)
    const answer = await channel.ask(...words)
    if (answer instanceof Error) throw answer
    return answer
  } catch (error) {
    throw new ProblemError(409, `${nameOf(node)}: ${(error as Error).message}`)
  } finally {
    channel?.close()
  }
}
