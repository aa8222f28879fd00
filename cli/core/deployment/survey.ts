/**
 * The one way in which tools find out what a deployment is (docs/internals/tools.md). An assembly is a pure
 * function of the answers so far. Whomever it misses is asked, all at once, and then it runs again. So each
 * address is asked once, and only if its answer would be used.
 */
import { type DeploymentRecord, membersOf } from '../../../shared/replication/deployment.ts'
import { Mistake } from '../errors/mistake.ts'
import { type Address, addressText } from '../io/address.ts'
import { assembleCluster, visit } from './cluster.ts'
import type { Connections } from './connections.ts'
import {
  answers,
  type Cluster,
  type ClusterNode,
  type Contact,
  contactAt,
  type Deployment,
  entryOf,
  type Hear,
  isFedBy,
  isSameProcess,
  type Kind,
  listedIn,
  type Member,
  type MemberOf,
  memberAt,
  primaryOf,
  type Site,
  unheard,
} from './model.ts'
import { question, type Subject } from './question.ts'
import { askSeeds, NotASentinel, namesOf, onlyName, type Seed } from './seeds.ts'
import { beforeShards } from './shard-proxies.ts'
import { assembleSite, type Leads } from './site.ts'

/** With `seeds` the target's addresses do not count, and a site is returned even if nobody answers. */
export interface Scope extends Omit<Leads, 'seeds'>, Subject {
  readonly seeds?: Leads['seeds'] | undefined
  /** Who is asked besides the seeds and `also`; by default all. The others are `Unasked`. */
  readonly follows?: 'nothing' | 'servers' | 'all' | undefined
}

/** @throws Mistake if the target leads to no deployment, or to several */
export async function survey(connections: Connections, scope: Scope = {}): Promise<Deployment> {
  const { target } = connections
  if (connections.isCluster) return surveyCluster(connections, scope)
  if (scope.seeds !== undefined) return new Crawl(connections, scope, scope.seeds).deployment()
  const seeds = await askSeeds(connections)
  const areServers = seeds.every(({ failure }) => failure) && seeds.some(isServer)
  if (areServers && target.addresses.length > 0) return fromServers(connections, scope, seeds)
  return fromSentinels(connections, { ...scope, name: onlyName(seeds, target) }, seeds)
}

/** One for each primary that the target's sentinels monitor. */
export async function surveySites(connections: Connections, scope: Scope = {}): Promise<Site[]> {
  const seeds = await askSeeds(connections)
  const names = namesOf(seeds, connections.target)
  return Promise.all(names.map(name => fromSentinels(connections, { ...scope, name }, seeds)))
}

/** @throws NotASentinel if the target names servers */
export async function surveySite(connections: Connections, scope: Scope = {}): Promise<Site> {
  if (scope.seeds !== undefined) return new Crawl(connections, scope, scope.seeds).site()
  const seeds = await askSeeds(connections)
  return fromSentinels(connections, { ...scope, name: onlyName(seeds, connections.target) }, seeds)
}

/** Null without a pair, and if the standby was detached. */
export async function surveyOtherSite(
  connections: Connections,
  { pair, record }: Site,
  scope: Scope = {},
): Promise<Site | null> {
  const other = pair && (pair.active.id === record?.id ? pair.standby : pair.active)
  return other && surveyListed(connections, other, scope)
}

/** The site of that record. */
export function surveyListed(
  connections: Connections,
  known: DeploymentRecord,
  scope: Scope = {},
): Promise<Site> {
  return surveySite(connections, { ...scope, known, seeds: membersOf(known, 'server') })
}

/** @throws Standalone if the target has no cluster mode */
export async function surveyCluster(connections: Connections, scope: Scope = {}): Promise<Cluster> {
  const { addresses, appliance } = connections.target
  appliance?.expectRunning()
  shareLogin(connections)
  const named = [...addresses, ...(appliance?.isCluster ? appliance.entries : [])]
  const seeds = scope.seeds ?? [
    ...named.map(address => contactAt('server', address)),
    ...connections.lastNodes,
  ]
  return new Crawl(connections, scope, seeds).cluster()
}

/**
 * Where a further connection reaches that node. The address that the user has named may be that of a load
 * balancer, such as a Service of Kubernetes; it stays only if the node's own is out of reach.
 */
export async function ownAddress(connections: Connections, node: ClusterNode): Promise<Address> {
  const isNamed = connections.target.addresses.some(each => addressText(each) === node.where)
  if (!answers(node) || node.table?.lines.length === 1 || !isNamed) return node.address
  const visited = await new Crawl(connections, {}, []).run(hear => visit(hear, node.line))
  return (answers(visited) ? visited : node).address
}

function isServer({ failure }: Seed): boolean {
  return failure instanceof NotASentinel
}

/** What a URL says about one server holds for all. */
function shareLogin(connections: Connections): void {
  const { target } = connections
  const { url, server } = target.logins
  connections.target = { ...target, logins: { ...target.logins, server: url ?? server } }
}

async function fromSentinels(connections: Connections, scope: Scope, all: readonly Seed[]): Promise<Site> {
  const { target } = connections
  // A sentinel that the user named, and that is silent or lacks the only primary, is a problem to report.
  const mustKnow = ({ failure }: Seed): boolean =>
    target.addresses.length > 0 && (failure !== undefined || namesOf(all, target).length === 1)
  const seeds = all.filter(seed => mustKnow(seed) || seed.primaries.some(({ name }) => name === scope.name))
  const contacts = seeds.map(({ address }) => contactAt('sentinel', address))
  const site = await new Crawl(connections, scope, contacts, silentOf('sentinel', all)).site()
  if (site.watch === null) throw site.sentinels[0]!.answer
  return site
}

async function fromServers(
  connections: Connections,
  scope: Scope,
  seeds: readonly Seed[],
): Promise<Deployment> {
  shareLogin(connections)
  const contacts = seeds.map(({ address }) => contactAt('server', address))
  const silent = seeds.filter(seed => !isServer(seed))
  const crawl = new Crawl(connections, scope, contacts, silentOf('server', silent))
  const named = await crawl.named()
  if (!named.some(answers)) throw named[seeds.findIndex(isServer)]!.answer
  return crawl.deployment()
}

/** A server that was removed, or runs on a copy of a member's files, has the record of others. */
function isApart(site: Site, seed: Member): boolean {
  const isListed = listedIn(site, seed.kind).some(each => isSameProcess(each, seed))
  if (isListed || (seed.kind === 'sentinel' && seed.record !== null)) return false
  const server = seed.kind === 'sentinel' ? memberAt(site, primaryOf(seed)) : seed
  const listed = listedIn(site, 'server').filter(answers)
  return answers(server) && listed.length > 0 && !listed.some(each => isFedBy(server, each))
}

function silentOf(kind: Kind, seeds: readonly Seed[]): Member[] {
  return seeds.flatMap(({ address, failure }) =>
    failure ? [unheard(contactAt(kind, address), failure)] : [],
  )
}

/** The answers of one survey. */
class Crawl {
  private readonly connections: Connections
  private readonly scope: Scope
  private readonly seeds: readonly Contact[]
  private readonly asked: Member[]

  /** @param asked are not asked again */
  constructor(connections: Connections, scope: Scope, seeds: readonly Contact[], asked: Member[] = []) {
    this.connections = connections
    this.scope = scope
    this.seeds = seeds.filter(seed => entryOf(seeds, seed) === seed)
    this.asked = asked
  }

  named(): Promise<Member[]> {
    return this.run(hear => this.seeds.map(hear))
  }

  async deployment(): Promise<Deployment> {
    const isOfCluster = ({ where, info }: Member) => info?.isCluster || beforeShards(where, info)
    return (await this.named()).some(isOfCluster) ? this.cluster() : this.site()
  }

  /** A job must not reach a deployment whose record its target merely has. */
  async site(): Promise<Site> {
    const [site, named] = [await this.assembled(), await this.named()]
    const [proxy] = named.flatMap(({ where, info }) => beforeShards(where, info) ?? [])
    if (proxy !== undefined) throw proxy
    // A job that gives the servers itself, such as a founding, must hear of any other holder of the record.
    const areGiven = this.scope.seeds?.some(({ kind }) => kind === 'server')
    if (areGiven || !named.some(answers) || !named.filter(answers).every(seed => isApart(site, seed)))
      return site
    return new Crawl(this.connections, { ...this.scope, ignoresRecord: true }, this.seeds, named).assembled()
  }

  private async assembled(): Promise<Site> {
    const site = await this.run(hear => assembleSite(hear, { ...this.scope, seeds: this.seeds }))
    const name = site.name ?? this.scope.name ?? this.connections.target.name ?? null
    return { ...site, name, asked: [...this.asked, ...site.proxies] }
  }

  async cluster(): Promise<Cluster> {
    const cluster = await this.run(hear => assembleCluster(hear, this.seeds, this.scope.also ?? []))
    if (cluster instanceof Mistake) throw cluster
    if (this.scope.seeds === undefined) this.connections.lastNodes = cluster.nodes.filter(answers)
    return cluster
  }

  async run<T>(assemble: (hear: Hear) => T): Promise<T> {
    const { connections, scope, asked } = this
    for (;;) {
      const missed: Contact[] = []
      const result = assemble(<K extends Kind>(contact: Contact<K>): MemberOf<K> => {
        const member = entryOf(asked, contact) as MemberOf<K> | undefined
        if (member === undefined && this.mayAsk(contact) && !entryOf(missed, contact)) missed.push(contact)
        return member ?? unheard(contact)
      })
      if (missed.length === 0) return result
      const deployment = scope.known?.id ?? asked.find(each => each.deployment)?.deployment
      asked.push(
        ...(await Promise.all(missed.map(each => question(connections, each, { deployment, ...scope })))),
      )
    }
  }

  private mayAsk(contact: Contact): boolean {
    const { follows = 'all', also = [] } = this.scope
    if (contact.kind === 'proxy') return false
    if (follows === 'all' || (follows === 'servers' && contact.kind === 'server')) return true
    return entryOf([...this.seeds, ...also], contact) !== undefined
  }
}
