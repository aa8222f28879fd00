/*
 * The second part of a run with two sites. One is away for long, the other goes on and changes, and the first
 * returns. It must neither stop the healthy one nor serve beside it, and the operator then pairs them again.
 */
import { currentAddress } from '../../../sentinel/core/state.ts'
import { restored } from '../backup/restored.ts'
import { listAt } from '../checkers/data.ts'
import { demand } from '../checkers/violation.ts'
import { LISTS } from '../quorum/list-client.ts'
import { EPOCH_MS } from '../world/host.ts'
import type { Machine } from '../world/machine.ts'
import type { SeededRandom } from '../world/random.ts'
import type { Operator } from './operator.ts'
import { epochOf, leaderOf, roleOf, type Side, type TwoSites } from './two-sites.ts'

export const ABSENCES = ['replaced site', 'restored site', 'absent standby', 'runaway standby'] as const
export type AbsenceKind = (typeof ABSENCES)[number]

/** Longer than a server waits for all answers after its start. */
const WATCH_MS = 3000
const PROBE_MS = 200

interface Stage {
  readonly sites: TwoSites
  readonly operator: Operator
  pass(ms: number): Promise<void>
  until(problem: () => string | null): Promise<unknown>
}

const hostsOf = ({ sentinels, servers }: Side) => [...servers, ...sentinels]
const serves = (server?: Machine) => server?.node.pairing.site.leads && !server.node.pairing.site.hold

export class Absence {
  /** What the healthy site has confirmed while it was watched. */
  private readonly probes: string[] = []
  private readonly kind: AbsenceKind
  private readonly stage: Stage
  private readonly dice: SeededRandom
  private readonly home: Side
  private readonly away: Side

  /** Both sites are healthy. */
  constructor(kind: AbsenceKind, stage: Stage, dice: SeededRandom) {
    const { sites } = stage
    this.kind = kind
    this.stage = stage
    this.dice = dice
    this.away = kind === 'replaced site' ? sites.active : sites.other(sites.active)
    this.home = sites.other(this.away)
  }

  async play(): Promise<void> {
    const { away, dice, home, kind, stage } = this
    const { sites } = stage
    const isRunaway = kind === 'runaway standby'
    const isDown = !isRunaway && dice.chance(0.75)
    if (isDown) for (const host of hostsOf(away)) host.kill()
    else this.part()
    if (kind === 'replaced site') await this.promote(home)
    if (isRunaway) await this.promote(away)
    if (kind === 'restored site') await this.restore()
    else await this.change(isRunaway || dice.chance(0.6))
    await stage.until(() => sites.illness([home]))

    sites.world.note('*', `${away.id} returns`)
    if (isDown) for (const host of hostsOf(away)) sites.bootIn(host, dice.below(dice.pick([10, 600])))
    if (isDown && kind === 'replaced site' && dice.chance(0.4)) {
      this.part()
      await this.watch(true)
    }
    sites.world.network.heal()
    // An empty server believes whoever greets it first.
    const wiped = dice.chance(0.4) ? home.servers.find(each => each !== leaderOf(home)) : undefined
    if (wiped !== undefined) this.empty([wiped], dice.below(1000))
    // One that was only cut off serves until it hears.
    if (!isDown && kind === 'replaced site') await this.watch(false, wiped)
    await this.watch(!isRunaway, wiped)
    await stage.until(() => sites.illness([home]) ?? this.falseReadiness())

    const { used } = home.secrets
    if (isRunaway) {
      for (const server of away.retired) server.kill()
      away.secrets = home.secrets
      this.empty(hostsOf(away), 0)
      away.proxy.kill()
      away.proxy.boot()
      stage.operator.membersOf(away).found()
      await stage.until(() => stage.operator.work)
    } else if (away.secrets.used !== used) stage.operator.rotation.begin([away], used)
  }

  /** When the sites are a pair again. */
  check(): void {
    const kept = listAt(leaderOf(this.stage.sites)!.node, 'probes')
    const gone = this.probes.find(each => !kept.includes(each))
    demand(gone === undefined, 'lost', () => `the probe ${gone} of the healthy site is gone`)
  }

  private part(): void {
    const { away, home, stage } = this
    // A removed server that still runs passes records on. A restore must work in spite of that.
    const all = (side: Side) => [
      ...hostsOf(side),
      side.proxy,
      ...(this.kind === 'restored site' ? [] : side.retired),
    ]
    for (const { host } of all(home))
      for (const other of all(away)) {
        stage.sites.world.network.cut(host, other.host)
        stage.sites.world.network.cut(other.host, host)
      }
  }

  private empty(hosts: ReturnType<typeof hostsOf>, downMs: number): void {
    const { sites } = this.stage
    for (const host of hosts) {
      host.kill()
      sites.install(host)
      sites.bootIn(host, downMs)
    }
  }

  /** Repeats a command until it has had its effect on the site's primary. */
  private insist(side: Side, line: string, isDone: (primary: Machine) => boolean): Promise<unknown> {
    const { sites, until } = this.stage
    let looks = 0
    return until(() => {
      const primary = leaderOf(side)
      if (primary !== undefined && isDone(primary)) return null
      if (looks++ % 10 === 0) sites.command(primary ?? side.servers[0]!, line)
      return `${line} has no effect on ${side.id}`
    })
  }

  private promote(side: Side): Promise<unknown> {
    const line = `SITE PROMOTE ${Math.max(...side.servers.map(epochOf))}`
    return this.insist(side, line, serves)
  }

  private async change(detaches: boolean): Promise<void> {
    const { dice, home, stage } = this
    const { operator, sites } = stage
    const settled = () => stage.until(() => operator.work ?? sites.illness([home]))
    await settled()
    if (dice.chance(0.25)) {
      for (const server of home.servers) {
        server.kill()
        sites.bootIn(server, dice.below(100))
      }
      // A site that was promoted by force must come back by itself.
      if (this.kind === 'replaced site')
        await stage.until(() => (serves(leaderOf(home)) ? null : `${home.id} waits`))
      else await this.promote(home)
    }
    if (detaches)
      await this.insist(home, 'SITE DETACH', ({ node }) => !node.quorum.memberState.site!.record.standby)
    if (detaches && dice.chance(0.7)) operator.rotation.begin([home], `secret${dice.below(10_000)}`)
    if (dice.chance(0.3)) operator.membersOf(home).begin('replace', dice)
    await settled()
  }

  /** All servers lose their disks. The lists come from the backups or, in a run without those, from a copy. */
  private async restore(): Promise<void> {
    const { dice, home, stage } = this
    const { operator, sites } = stage
    const { world } = sites
    const { node, skewMs } = leaderOf(home)!
    const lostAt = EPOCH_MS + skewMs + world.time.now
    const head = () => node.backups.status().shard
    if (world.written) await stage.until(() => (head()?.restorableMs > lostAt ? null : 'there is no backup'))
    const copy = world.written
      ? await restored(world, undefined, { folder: node.backups.status().folder, heads: [head()] })
      : node
    const lines = LISTS.flatMap(list => listAt(copy, list).map(each => `RPUSH ${list} ${each}`))
    for (const server of home.retired) server.kill()
    this.empty(dice.chance(0.5) ? home.servers : hostsOf(home), 0)
    operator.membersOf(home).foundAnew()
    await stage.until(() => operator.work ?? sites.illness([home]))
    sites.commands(leaderOf(home)!, [...lines, 'SET restored yes'], WATCH_MS, () => {})
    await stage.pass(PROBE_MS)
  }

  private async watch(isAlone: boolean, wiped?: Machine): Promise<void> {
    const { away, home, probes, stage } = this
    const { sites } = stage
    for (let ms = 0; ms < WATCH_MS; ms += PROBE_MS) {
      const probe = `p${Math.floor(sites.world.time.now)}`
      const ask = (server: Machine, judge: (isConfirmed: boolean) => void): void =>
        sites.commands(server, [`RPUSH probes ${probe}`], 1000, ([reply]) => judge(reply?.[0] === ':'))
      const [primary, rival] = [leaderOf(home), leaderOf(away)]
      const stopped = home.servers.find(each => each !== wiped && (roleOf(each) ?? 'active') !== 'active')
      demand(primary !== undefined && !stopped, 'stopped', () => `${stopped?.host ?? home.id} has stopped`)
      const astray = home.sentinels.find(
        ({ state }) => currentAddress(state.masters.get('m')!).host !== primary!.host,
      )
      demand(!astray, 'stopped', () => `${astray!.host} no longer names the healthy primary`)
      ask(primary!, isConfirmed => {
        demand(isConfirmed, 'stopped', () => `${primary!.host} does not confirm ${probe}`)
        probes.push(probe)
      })
      if (isAlone && rival !== undefined) {
        ask(rival, isConfirmed => demand(!isConfirmed, 'beside', () => `${rival.host} confirms ${probe} too`))
        sites.commands(rival, ['LLEN probes'], 1000, ([reply]) =>
          demand(reply?.[0] !== ':', 'beside', () => `${rival.host} answers a read as a primary`),
        )
      }
      await stage.pass(PROBE_MS)
    }
  }

  private falseReadiness(): string | null {
    const { proxy, servers } = this.away
    const isDetached = servers.every(each => roleOf(each) === 'detached')
    return isDetached && proxy.node.unreadiness === null ? 'the proxy of the detached site is ready' : null
  }
}
