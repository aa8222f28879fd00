/**
 * A deployment as a survey has found it: sites have shards, and shards have servers, sentinels and proxies.
 * A deployment with sentinels, or a lone primary with its replicas, is one shard. What is unknown says why.
 * Members are what `shared/health` judges, so the tools and the pages come to one verdict.
 */
import type { NodeLine } from '../../../server/cluster/nodes-file.ts'
import type { Fields } from '../../../shared/health/fields.ts'
import { addressIn } from '../../../shared/health/fields.ts'
import type { Heard, Observation, View } from '../../../shared/health/observation.ts'
import {
  type DeploymentMember,
  type DeploymentRecord,
  isLater,
} from '../../../shared/replication/deployment.ts'
import type { SiteRecord, SiteRole } from '../../../shared/replication/sites.ts'
import type { ClusterInfo, Info } from '../connect/info.ts'
import { Mistake } from '../errors/mistake.ts'
import { type Address, addressText } from '../io/address.ts'

export type Kind = DeploymentMember['kind']

export interface Place {
  readonly host: string
  readonly port: number
}

/** A process to ask. An entry of the member record is one. */
export interface Contact<K extends Kind = Kind> extends Place {
  readonly kind: K
  /** Where we reach it, if not at that place. The place of a unix socket is its path, with port 0. */
  readonly address?: Address
}

interface Process<K extends Kind, Answer> extends Contact<K>, Heard<Answer> {
  readonly address: Address
  /** A `Refused` if it runs but does not tell, and an `Unasked` if the survey has left it out. */
  readonly answer: Answer | Mistake
  /** Null for a proxy, and without an answer. */
  readonly info: Info | null
  /** A sentinel's SENTINEL MASTER, or what the sentinels say of a proxy. Null for a server too. */
  readonly row: Fields | null
  /** Its own copy. */
  readonly record: DeploymentRecord | null
  /** The `id` that it has, or would get, in the member record. */
  readonly memberId?: string | undefined
  /** It is Redis or Valkey, and can have no record. */
  readonly isOutdated?: boolean
  /** Where it has answered. */
  readonly ip?: string | undefined
}

export interface Server extends Process<'server', Fields> {
  /** Only in cluster mode, and not while it loads its data. */
  readonly table?: NodeTable | undefined
}

export interface NodeTable {
  /** CLUSTER NODES, without nodes in a handshake. */
  readonly lines: readonly NodeLine[]
  readonly clusterInfo: ClusterInfo
}

export interface ClusterNode extends Server {
  readonly id: string
  /** Its own line if it has answered, else that of another node. */
  readonly line: NodeLine
}

export type Sentinel = Process<'sentinel', View>

/** Its port may be open to applications only, so its answer is the best row of SENTINEL PROXIES. */
export type ProxyMember = Process<'proxy', Fields>

export type Member = Server | Sentinel | ProxyMember
export type MemberOf<K extends Kind> = Extract<Member, { readonly kind: K }>

/** What a process has said in this survey. */
export type Hear = <K extends Kind>(contact: Contact<K>) => MemberOf<K>

export interface Shard<S extends Server = Server> {
  /** Among the sentinels; null without any. */
  readonly name: string | null
  /** That of a primary which has confirmed it; else the latest. */
  readonly record: DeploymentRecord | null
  /** Whom the sentinels, the cluster or the replicas name. It may be dead. A standby site has none. */
  readonly primary: S | null
  /** The server that answers as the primary, at its place in the record. If there is a record, it has one. */
  readonly acting: Server | null
  /** Each process once, listed or not, and `primary` first. One of another deployment counts as silent. */
  readonly servers: readonly S[]
  readonly sentinels: readonly Sentinel[]
  readonly proxies: readonly ProxyMember[]
  /** What has answered at each place, also at second addresses, strangers and those of `also`. */
  readonly asked: readonly Member[]
  /** Null unless a sentinel has answered. */
  readonly watch: Watch | null
}

/** The members that the sentinels and their primary tell of. A standby's first server is the other site's. */
export interface Watch extends Observation {
  readonly sentinels: readonly Sentinel[]
  readonly servers: readonly Server[]
}

export interface ClusterShard extends Shard<ClusterNode> {
  readonly primary: ClusterNode
  readonly replicas: readonly ClusterNode[]
  /** In ascending order. */
  readonly slots: readonly number[]
}

export interface Standing {
  /** The latest that any server has; null if they are not paired. */
  readonly pair: SiteRecord | null
  /** According to the servers that have `pair`. */
  readonly role: SiteRole | null
}

/** A site is its only shard, because a cluster has no second site. */
export interface Site extends Shard, Standing {
  readonly isCluster: false
}

export interface Cluster {
  readonly isCluster: true
  /** Also replicas that are in no shard. */
  readonly nodes: readonly ClusterNode[]
  /** By their first slots; those without slots come last. */
  readonly shards: readonly ClusterShard[]
  readonly unassigned: readonly number[]
}

/** Of two sites, the one that the target names. `surveyOtherSite` finds the other. */
export type Deployment = Site | Cluster

/** Nothing is known of the process, so it does not count as down. */
export class Unasked extends Mistake {
  readonly isRefusal = true
}

export function shardsOf(deployment: Deployment): readonly Shard[] {
  return deployment.isCluster ? deployment.shards : [deployment]
}

/** A primary is the first; in a cluster, those that answer. */
export function serversOf(deployment: Deployment): readonly Server[] {
  if (!deployment.isCluster) return deployment.servers
  const primaries = deployment.shards.map(({ primary }) => primary).filter(answers)
  return [...new Set([...primaries, ...deployment.nodes])]
}

export function processesOf(deployment: Deployment): Member[] {
  const others = shardsOf(deployment).flatMap(({ sentinels, proxies }) => [...sentinels, ...proxies])
  return [...serversOf(deployment), ...others]
}

export function contactAt<K extends Kind>(kind: K, address: Address): Contact<K> {
  const { host, port } = 'path' in address ? { host: address.path, port: 0 } : address
  return { kind, host, port, address }
}

export function unheard<K extends Kind>(contact: Contact<K>, why?: Mistake): MemberOf<K> {
  const { kind, host, port, address = { host, port } } = contact
  const where = addressText(address)
  const answer = why ?? new Unasked(`${where} was not asked.`)
  return { kind, host, port, address, where, answer, info: null, row: null, record: null } as MemberOf<K>
}

export function answers({ answer }: Pick<Member, 'answer'>): boolean {
  return !(answer instanceof Mistake)
}

export function failureOf({ answer }: Member): Mistake | undefined {
  return answer instanceof Mistake ? answer : undefined
}

export function isAt(a: Place, b: Place): boolean {
  return a.host === b.host && a.port === b.port
}

/** Whether it loads data, from its files or from a primary. */
export function isSyncing({ info }: Pick<Member, 'info'>): boolean {
  return info !== null && (info.isLoading || info.isInFullSync)
}

/** Whether it loads its own files. */
export function isStarting({ info }: Member): boolean {
  return info?.isLoading === true && !info.isInFullSync
}

/** That of its sync set; 0 without one. */
export function generationOf({ info }: Member): number {
  return info?.quorum?.generation ?? 0
}

export function entryOf<T extends Contact>(all: readonly T[], wanted: Contact): T | undefined {
  return all.find(each => each.kind === wanted.kind && isAt(each, wanted))
}

/** Whatever has answered at that place, which may be a stranger. */
export function memberAt<K extends Kind>({ asked }: Pick<Shard, 'asked'>, contact: Contact<K>): MemberOf<K> {
  return (entryOf(asked, contact) as MemberOf<K> | undefined) ?? unheard(contact)
}

/** Those of the record, in its order and at its places. One of another deployment counts as silent. */
export function listedIn<K extends Kind>(shard: Shard, kind: K): MemberOf<K>[] {
  const { id, members = [] } = shard.record ?? {}
  return members
    .filter(entry => entry.kind === kind)
    .map(entry => unlessStranger(memberAt(shard, { ...entry, kind }), id))
}

export function unlessStranger<M extends Member>(member: M, id: string | undefined): M {
  const { where, deployment = id } = member
  if (id === undefined || deployment === id) return member
  const answer = new Mistake(`${where} belongs to the deployment ${deployment}, not to ${id}.`)
  return { ...member, answer, info: null, row: null, record: null }
}

export function latestIn(members: readonly Pick<Member, 'record'>[]): DeploymentRecord | null {
  return members.reduce<DeploymentRecord | null>(
    (latest, { record }) =>
      record !== null && (latest === null || isLater(record, latest)) ? record : latest,
    null,
  )
}

/** Whether it serves as the primary now. A server that only has that role, or leads a sync set, may not. */
export function serves(server: Pick<Member, 'info'> | null): boolean {
  return server?.info?.authority.state === 'primary'
}

export function isConfirmed(primary: Member | null): boolean {
  return primary?.info?.deploymentState === 'confirmed'
}

export function hasData({ info }: Member): boolean {
  return Boolean(info?.keys || info?.libraries)
}

/** Undefined if it does not tell. */
function runIdOf({ kind, info, memberId }: Member): string | undefined {
  return info?.runId ?? (kind === 'sentinel' && info !== null ? memberId : undefined)
}

/** One process may have several addresses. */
export function isSameProcess(a: Member, b: Member): boolean {
  return runIdOf(a) !== undefined && runIdOf(a) === runIdOf(b)
}

/** Whom a sentinel names, or a replica follows. It must have answered. */
export function primaryOf({ info, row }: Member): Contact<'server'> {
  const { host, port } = info?.link ?? addressIn(row ?? {})
  return { kind: 'server', host, port }
}

export function names(sentinel: Member, server: Member): boolean {
  return isAt(primaryOf(sentinel), server) || sentinel.row!.runid === server.info?.runId
}

/** Whether it is the primary, or gets its stream. */
export function isFedBy(server: Member, primary: Member): boolean {
  if (isSameProcess(server, primary)) return true
  return server.info?.link?.isUp === true && server.info.replicationId === primary.info!.replicationId
}
