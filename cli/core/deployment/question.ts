/** What one process says of itself and of the others. Redis and Valkey tell only a part. */
import { NodeFlag } from '../../../server/cluster/cluster-node.ts'
import { CorruptNodesFile, parseNodesFile } from '../../../server/cluster/nodes-file.ts'
import { withDifferingKeys } from '../../../shared/control/examine.ts'
import { viewOf } from '../../../shared/control/sentinel-view.ts'
import { clockOffset, withClock } from '../../../shared/health/clocks.ts'
import { type Fields, parsePairs, parseRows } from '../../../shared/health/fields.ts'
import { lacksDirective, MIN_REPLICAS } from '../../../shared/health/process.ts'
import { readClusterInfo, readInfo } from '../connect/info.ts'
import type { Questioner } from '../connect/questioner.ts'
import { attempt, Refused } from '../errors/failure.ts'
import { Mistake } from '../errors/mistake.ts'
import { addressText } from '../io/address.ts'
import { nowMs } from '../io/ports.ts'
import { has } from './cluster.ts'
import type { Connections } from './connections.ts'
import {
  type Contact,
  type Kind,
  type MemberOf,
  type NodeTable,
  type Sentinel,
  type Server,
  unheard,
} from './model.ts'
import { infoOfProxy } from './shard-proxies.ts'

export interface Subject {
  /** The primary's name among the sentinels; by default the target's. */
  readonly name?: string | undefined
  /** Without a name, a sentinel is asked about the primary with this `deployment-id`. */
  readonly deployment?: string | undefined
  /** A server is asked only for these parts of INFO, besides `server` and `replication`. Needs Redis 7. */
  readonly sections?: readonly string[] | undefined
}

/** A failure is the member's answer. A proxy is not asked. */
export async function question<K extends Kind>(
  connections: Connections,
  contact: Contact<K>,
  { name = connections.target.name, deployment, sections }: Subject = {},
): Promise<MemberOf<K>> {
  if (contact.kind === 'proxy') return unheard(contact)
  const isNamed = connections.target.addresses.some(each => addressText(each) === unheard(contact).where)
  const ask = async (session: Questioner): Promise<MemberOf<K>> => ({
    ...unheard(contact),
    ip: session.remoteIp,
    ...(contact.kind === 'server'
      ? (isNamed && (await askProxy(session))) || (await askServer(session, sections))
      : await askSentinel(session, name ?? (await nameAt(session, deployment)))),
  })
  const member = await attempt(connections.session(contact).then(ask))
  return member instanceof Mistake ? unheard(contact, member) : member
}

/** What the user has named may be the proxy of a cluster. */
async function askProxy(session: Questioner): Promise<Partial<Server> | null> {
  const info = await infoOfProxy(session)
  return info && { answer: info.raw, info }
}

async function askServer(session: Questioner, sections?: readonly string[]): Promise<Partial<Server>> {
  const askedMs = nowMs()
  const told = await session.info(...(sections ? ['server', 'replication', 'cluster', ...sections] : []))
  withClock(told.raw, clockOffset(told.raw.server_time_usec, askedMs, nowMs()))
  const { deploymentId: deployment, memberId, record } = told
  const [answer, table, isOutdated] = await Promise.all([
    sections ? told.raw : withEvidence(session, told.raw),
    told.isCluster && !told.isLoading ? askTable(session) : undefined,
    deployment === undefined && (!told.isOurs || lacksDeploymentId(session)),
  ])
  return { answer, info: { ...told, raw: answer }, table, record, memberId, deployment, isOutdated }
}

/** Of a server that reports no conditions, also what else they are derived from. */
async function withEvidence(session: Questioner, info: Fields): Promise<Fields> {
  if (info.health_status !== undefined) return withDifferingKeys(info, session.ask.bind(session))
  const [tls, least] = await Promise.all([
    attempt(session.info('tls')),
    lacksDirective(info) ? attempt(session.ask('CONFIG', 'GET', MIN_REPLICAS)) : [],
  ])
  return { ...info, ...(tls instanceof Mistake ? {} : tls.raw), ...parsePairs(least) }
}

async function lacksDeploymentId(session: Questioner): Promise<boolean> {
  const setting = await session.request(['CONFIG', 'GET', 'deployment-id'])
  return Array.isArray(setting) && setting.length === 0
}

/** A reply names the port for the asking client's kind of connection, which becomes `tcpPort`. */
export async function askTable(session: Questioner): Promise<NodeTable> {
  const [nodes, state] = await Promise.all(['NODES', 'INFO'].map(what => session.ask('CLUSTER', what)))
  try {
    const lines = parseNodesFile(String(nodes), false)?.nodes ?? []
    return {
      lines: lines.filter(line => !has(line, NodeFlag.handshake)),
      clusterInfo: readClusterInfo(String(state)),
    }
  } catch (error) {
    if (!(error instanceof CorruptNodesFile)) throw error
    throw new Mistake(`The reply of ${session.where} to CLUSTER NODES cannot be read: ${error.message}.`)
  }
}

async function askSentinel(session: Questioner, name: string): Promise<Partial<Sentinel>> {
  const ask = (...words: string[]): Promise<unknown> =>
    session.ask(...words).catch(why => (why instanceof Refused ? why : Promise.reject(why)))
  const view = await viewOf(name, ask)
  const deployment = view.primary['deployment-id'] || undefined
  const info = readInfo(view.info)
  const told = { answer: view, info, row: view.primary, deployment }
  if (deployment !== undefined) return { ...told, memberId: view.id, record: view.record ?? null }
  const isForeign = info.runId !== undefined && !info.isOurs
  const [id, isOutdated] = await Promise.all([
    ask('SENTINEL', 'MYID'),
    isForeign || session.textOf('SENTINEL', 'DEPLOYMENT', name).then(text => /^ERR unknown/i.test(text)),
  ])
  return { ...told, memberId: typeof id === 'string' ? id : undefined, isOutdated }
}

async function nameAt(session: Questioner, deployment: string | undefined): Promise<string> {
  const rows = parseRows(await session.ask('SENTINEL', 'MASTERS'))
  const [row, ...others] = rows.length > 1 ? rows.filter(each => each['deployment-id'] === deployment) : rows
  if (row !== undefined && others.length === 0) return row.name!
  throw new Refused(`The sentinel at ${session.where} does not tell which primary is meant; give --name.`)
}
