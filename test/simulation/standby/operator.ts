/* The operator of two sites, who repeats each command for a while, and then abandons it. */
import { count, type Tally } from '../checkers/excuses.ts'
import { Operator as MembersOperator } from '../membership/operator.ts'
import type { Machine } from '../world/machine.ts'
import { Rotation } from './logins.ts'
import { epochOf, leaderOf, roleOf, type Side, type TwoSites } from './two-sites.ts'

const TIMEOUT_MS = 300
/** How long the operator watches sites that do not recover, before each forced promotion. */
const PATIENCE_MS = 4000

export class Operator {
  /** The sites that were told to take over by force, and those that were allowed a minority. */
  readonly forced = new Set<Side>()
  readonly minorities = new Set<Side>()
  onForce: (side: Side) => void = () => {}
  readonly rotation: Rotation
  private readonly members = new Map<Side, MembersOperator>()
  private readonly sites: TwoSites
  private readonly tally: Tally

  constructor(sites: TwoSites, tally: Tally) {
    this.sites = sites
    this.tally = tally
    this.rotation = new Rotation(sites)
  }

  /** What a change of members or passwords waits for; null if none is under way. */
  get work(): string | null {
    return [this.rotation, ...this.members.values()].find(({ work }) => work !== null)?.work ?? null
  }

  membersOf(side: Side): MembersOperator {
    const { sites, tally } = this
    const { proxy, sentinels, servers } = side
    const deployment = {
      world: sites.world,
      servers,
      sentinels,
      hosts: [...servers, ...sentinels],
      proxies: [proxy],
      primaries: [],
      scaleUp: () => sites.grow(side),
      removeServer: (server: Machine) => sites.retire(side, server),
    }
    return this.members.getOrInsertComputed(side, () => new MembersOperator(deployment, tally))
  }

  detach(): void {
    this.send(leaderOf(this.sites.active), 'SITE DETACH')
  }

  /** Takes a detached site back, and repeats changes of members that are undone. */
  complete(): void {
    const { sites } = this
    const primary = leaderOf(sites.active)
    const record = primary?.node.quorum.memberState.site?.record
    if (record === undefined || record.active.id !== sites.active.id) return
    const other = sites.other(sites.active)
    if (record.standby === null) {
      const kept = other.servers.flatMap(({ node }) => node?.deployment.record ?? [])
      const [latest] = kept.sort((a, b) => b.version - a.version)
      return latest && this.send(primary, `SITE JOIN ${JSON.stringify(latest)}`)
    }
    this.membersOf(sites.active).insist(record.active)
    this.membersOf(other).insist(record.standby)
  }

  pair(): void {
    const { east, servers, west } = this.sites
    const record = leaderOf(west)?.node.deployment.record
    if (record && !servers.some(epochOf)) this.send(leaderOf(east), `SITE JOIN ${JSON.stringify(record)}`)
  }

  switch(ms: number): void {
    const { active, servers } = this.sites
    const epoch = Math.max(1, ...servers.map(epochOf))
    this.repeat(ms, () => this.send(leaderOf(active), `SITE SWITCH ${epoch}`))
  }

  /** The command goes to any server, so that bids compete. */
  promote(side: Side, ms: number, takesMinority = false): void {
    const { random } = this.sites.world
    const epoch = Math.max(...side.servers.map(epochOf))
    this.onForce(side)
    this.forced.add(side)
    if (takesMinority) this.minorities.add(side)
    const line = `SITE PROMOTE ${epoch}${takesMinority ? ' MINORITY' : ''}`
    this.repeat(ms, () => this.send(leaderOf(side) ?? random.pick(side.servers), line))
  }

  rejoin(): void {
    for (const server of this.sites.servers)
      if (roleOf(server) === 'deposed') this.send(server, 'SITE REJOIN')
  }

  repeat(ms: number, order: () => void): void {
    const { random, time } = this.sites.world
    for (let atMs = 0; atMs <= ms; atMs += random.pick([1, 40, 150, 300])) time.after(atMs, order)
    this.sites.trouble(ms + 10)
  }

  /** After the last fault. Force needs a reason: a promotion that was left unfinished, or a lost majority. */
  repair(waitedMs: number): void {
    const { sites } = this
    this.pair()
    this.complete()
    this.rejoin()
    if (waitedMs === 0 || waitedMs % PATIENCE_MS !== 0) return
    const has = (side: Side, role: string): boolean => side.servers.some(each => roleOf(each) === role)
    const stuck = [sites.east, sites.west].filter(side => leaderOf(side) === undefined)
    if (stuck.some(side => this.relocate(side))) return
    const unfinished = stuck.find(side => this.forced.has(side) && has(side, 'candidate'))
    const broken = stuck.find(side => this.hasLostMajority(side))
    const isServing = sites.servers.some(each => each.node.pairing.site?.leads && roleOf(each) === 'active')
    const side = broken && !isServing ? sites.other(broken) : unfinished
    if (side === undefined) return
    count(this.tally, 'site promote --force')
    this.promote(side, 300)
  }

  /** Returns whether most sentinels have lost their files, and know no member of a set that could elect. */
  private relocate({ sentinels, servers }: Side): boolean {
    const members = servers.filter(
      each => roleOf(each) !== 'candidate' && each.node.quorum.memberState.intact,
    )
    const blind = sentinels.filter(({ state }) => state.masters.get('m')!.replicas.size === 0)
    // A server that is still to be added has no say.
    const { length } = members[0]?.node.quorum.set?.members ?? servers
    if (2 * blind.length < sentinels.length || 2 * members.length <= length) return false
    count(this.tally, 'relocate')
    this.send(members[0], 'REPLICAOF NO ONE')
    for (const each of blind) this.sites.command(each, `SENTINEL RELOCATE m ${members[0]!.host} 6379`)
    return true
  }

  /** Whether so many of its servers may have lost data since then that a confirmed write can be gone. */
  hasLostMajority(side: Side, since = 0): boolean {
    const { length } = [...side.forgotAt.values()].filter(at => at >= since)
    return length >= (this.minorities.has(side) ? 1 : 2)
  }

  private send(server: Machine | undefined, line: string): void {
    if (server?.isRunning) this.sites.commands(server, [line], TIMEOUT_MS, () => {})
  }
}
