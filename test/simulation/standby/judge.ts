/*
 * Judges the clients' history in two sites. Each forced promotion begins a *lineage*. Within one, all
 * promises of quorum writes hold across both sites. The end of an earlier one may be only in a file.
 */
import type { SiteRecord } from '../../../shared/replication/sites.ts'
import { listAt } from '../checkers/data.ts'
import { count, type Tally } from '../checkers/excuses.ts'
import { checkLists } from '../checkers/lists.ts'
import { type Append, describe, type Operation } from '../checkers/operation.ts'
import { demand, Violation } from '../checkers/violation.ts'
import { checkWriters } from '../checkers/writers.ts'
import { LISTS } from '../quorum/list-client.ts'
import type { Machine } from '../world/machine.ts'
import type { Operator } from './operator.ts'
import { leaderOf, roleOf, type Side, type TwoSites } from './two-sites.ts'

/** What a server's data and state file have said since some time. */
interface Standing {
  readonly text: string | undefined
  readonly lineage: string
  readonly epoch: number
  readonly since: number
  /** When it had heard of a later site epoch than that of its data. */
  heardAt?: number
}

export const isConfirmed = (each: Operation): each is Append =>
  each.kind === 'append' && each.outcome === 'acknowledged'

export class Judge {
  private readonly standings = new Map<string, Standing>()
  /** That of each operation; null if its server has changed meanwhile. */
  private readonly lineages: (string | null)[] = []
  /** What most servers of a standby had when it was promoted, if nothing else can have cost that. */
  private received: string[] = []
  private readonly sites: TwoSites
  private readonly operator: Operator
  private readonly operations: readonly Operation[]

  constructor(sites: TwoSites, operator: Operator, operations: readonly Operation[]) {
    this.sites = sites
    this.operator = operator
    this.operations = operations
    operator.onForce = side => (this.received = operator.forced.size === 0 ? heldByMost(side) : [])
    for (const server of sites.servers) server.onPowerLoss = () => (this.received = [])
  }

  /** After each step. */
  look(): void {
    for (const server of this.sites.servers) this.observe(server)
    for (const each of this.operations.slice(this.lineages.length)) {
      const standing = this.standings.get(each.server)
      this.lineages.push(standing && standing.since <= each.invokedAt ? standing.lineage : null)
      const hasHeard = (standing?.heardAt ?? each.invokedAt) < each.invokedAt
      demand(
        !hasHeard || !isConfirmed(each),
        'deposed',
        () => `${describe(each)} is confirmed after the news`,
      )
    }
  }

  private observe({ host, isReady, node, world }: Machine): void {
    if (!isReady || node.server.loading) return void this.standings.delete(host)
    const { now } = world.time
    const text = node.server.metadata.get('site', 'record')
    const last = this.standings.get(host)
    if (last === undefined || last.text !== text) {
      const { epoch = 1, forced }: Partial<SiteRecord> = JSON.parse(text ?? '{}')
      const lineage = JSON.stringify(forced ?? null)
      this.standings.set(host, { text, lineage, epoch, since: last?.lineage === lineage ? last.since : now })
    } else if ((node.quorum.memberState.site?.record.epoch ?? 0) > last.epoch) last.heardAt ??= now
  }

  /** When the sites have healed. */
  verdict(tally: Tally): Violation[] {
    const { lineages, operations } = this
    const { host, node } = leaderOf(this.sites)!
    const lists = new Map(LISTS.map(list => [list, listAt(node, list)]))
    if (this.operator.forced.size === 0)
      return [...checkLists(operations, lists), ...checkWriters(operations)]
    const last = this.standings.get(host)!.lineage
    const final = new Set([...lists.values()].flat())
    const broken = [...new Set(lineages).add(last)].flatMap(lineage => {
      if (lineage === null) return []
      const marked = operations.map((each, i) => ({ ...each, promised: lineages[i] === lineage }))
      const own = marked.filter(({ promised }) => promised)
      const found = checkLists(marked, lists).filter(({ rule }) => lineage === last || rule === 'stale')
      return [...found, ...checkWriters(own), ...checkPrefix(own, lists, final)]
    })
    const gone = operations.filter(isConfirmed).filter(({ element }) => !final.has(element))
    count(tally, 'forced promotion', gone.length)
    return [...broken, ...this.checkGone(gone, tally)]
  }

  private *checkGone(gone: Append[], tally: Tally): Generator<Violation> {
    const { operator, sites } = this
    const files = [...sites.servers, ...sites.east.retired, ...sites.west.retired].flatMap(({ disk }) =>
      [...disk.root.names.keys()]
        .filter(name => name.startsWith('lost-writes-'))
        .map(name => disk.text(name)!),
    )
    const isWhole = operator.minorities.size === 0 && [...operator.forced][0]!.forgotAt.size === 0
    for (const each of gone) {
      if (isWhole && this.received.includes(each.element))
        yield new Violation('lost', `${describe(each)} is gone, though the standby had it`)
      const word = new RegExp(`[\\n\\x80-\\x8f]${each.element}\\D`)
      if (files.some(text => word.test(text))) continue
      const mayBeNowhere = [sites.east, sites.west].some(side =>
        operator.hasLostMajority(side, each.invokedAt),
      )
      if (mayBeNowhere) count(tally, 'no disk has it')
      else yield new Violation('kept', `${describe(each)} is gone, and in no file`)
    }
  }
}

function heldByMost({ servers }: Side): string[] {
  const standbys = servers.filter(each => roleOf(each) === 'standby')
  const held = standbys.map(({ node }) => LISTS.flatMap(list => listAt(node, list)))
  return held.sort((a, b) => b.length - a.length)[servers.length >> 1] ?? []
}

/** All operations of a lineage show one order, and what is left of that is its beginning. */
export function* checkPrefix(
  operations: readonly Operation[],
  lists: ReadonlyMap<string, readonly string[]>,
  final: ReadonlySet<string>,
): Generator<Violation> {
  const places = new Map<string, string>()
  const gone = operations.filter(isConfirmed).find(({ element }) => !final.has(element))
  for (const each of operations) {
    if (isConfirmed(each) && final.has(each.element) && gone && gone.completedAt < each.invokedAt)
      yield new Violation('prefix', `${describe(each)} has survived, but not ${describe(gone)}`)
    const shown = new Map(each.kind === 'read' ? each.elements.entries() : [])
    if (isConfirmed(each)) shown.set(each.length - 1, each.element)
    for (const [at, element] of shown) {
      const other = places.getOrInsert(`${each.list} ${at}`, element)
      if (other !== element)
        yield new Violation('dirty', `${describe(each)} has ${element} in place of ${other}`)
      if (final.has(element) && lists.get(each.list)![at] !== element)
        yield new Violation('prefix', `${element} has moved since ${describe(each)}`)
    }
  }
}
