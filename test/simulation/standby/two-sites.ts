/* Two distant deployments, each with servers, sentinels and a proxy. To a fault they are one appliance. */
import { currentAddress } from '../../../sentinel/core/state.ts'
import type { SiteRole } from '../../../shared/replication/sites.ts'
import { COMMANDS, SENTINEL_PERIODS } from '../quorum/deployment.ts'
import { Appliance, SERVER_PORT } from '../scenarios/appliance.ts'
import type { Host } from '../world/host.ts'
import { Machine } from '../world/machine.ts'
import { ProxyMachine } from '../world/proxy-machine.ts'
import type { SentinelMachine } from '../world/sentinel-machine.ts'
import { loginLines, type Secrets } from './logins.ts'
import type { SitesPlan } from './plan.ts'

export interface Side {
  readonly id: string
  readonly servers: Machine[]
  /** Servers that were removed. Some still run. */
  readonly retired: Machine[]
  secrets: Secrets
  readonly sentinels: SentinelMachine[]
  readonly proxy: ProxyMachine
  /** When each server has last met a fault that may have cost it confirmed writes. */
  readonly forgotAt: Map<Machine, number>
}

const DIRECTIVES = [
  'appendonly yes',
  'save ""',
  'databases 3',
  'repl-diskless-sync-delay 0',
  'quorum-lease 500',
  'quorum-timeout 600',
  // The judge looks for elements in kept snapshots.
  'rdbcompression no',
]

export function roleOf({ isReady, node }: Machine): SiteRole | undefined {
  if (!isReady) return undefined
  return node.pairing.site?.isSealed ? 'sealed' : node.quorum.memberState.site?.role
}

export function epochOf({ node }: Machine): number {
  return node?.quorum.memberState.site?.record.epoch ?? 0
}

export function leaderOf({ servers }: Pick<Side, 'servers'>): Machine | undefined {
  return servers.find(({ isReady, node }) => isReady && node.quorum.state === 'leader')
}

export class TwoSites extends Appliance {
  readonly east: Side
  readonly west: Side
  /** Whether all of west has been a standby with data. */
  isPaired = false
  /** Whether the operator has tried to detach a site. Nobody relies on the standby after that. */
  hasDetached = false
  /** Until when a fault or a command goes on that has begun later than the plan could know. */
  troubledUntil = 0
  private readonly plan: SitesPlan

  constructor(plan: SitesPlan) {
    const { seed, setup, sites } = plan
    super(seed, { ...setup, servers: 2 * setup.servers, sentinels: 2 * setup.sentinels })
    this.plan = plan
    this.east = this.side('east', 0)
    this.west = this.side('west', 1)
    for (const host of this.hosts) this.install(host)
    for (const sentinel of this.sentinels) sentinel.periods = { ...SENTINEL_PERIODS, publish: 2000 }
    for (const server of this.servers) {
      server.commands = COMMANDS
      server.uptimeMs = this.world.random.below(10_000_000)
    }
    for (const side of [this.east, this.west]) {
      for (const { host } of [...side.servers, ...side.sentinels, side.proxy])
        this.world.network.places.set(host, side === this.east ? 0 : sites.distanceMs)
    }
  }

  private side(id: string, n: number): Side {
    const half = <T>(all: T[]): T[] => all.filter((_, i) => Math.floor((2 * i) / all.length) === n)
    const sentinels = half(this.sentinels)
    const config = `deployment-id ${id}\nhold-timeout 200000`
    const proxy = new ProxyMachine(this.world, `10.0.3.${n + 1}`, sentinels, config)
    this.proxies.push(proxy)
    const secrets = { used: 'd', accepted: ['d'] }
    return { id, servers: half(this.servers), retired: [], secrets, sentinels, proxy, forgotAt: new Map() }
  }

  grow(side: Side): Machine {
    const { places } = this.world.network
    const server = this.scaleUp()
    side.servers.push(server)
    server.commands = COMMANDS
    places.set(server.host, places.get(side.proxy.host)!)
    this.install(server)
    return server
  }

  /** The other site's record may still count on it, so this is like a lost disk. */
  retire(side: Side, server: Machine): void {
    this.removeServer(server)
    side.retired.push(...side.servers.splice(side.servers.indexOf(server), 1))
    side.forgotAt.set(server, this.world.time.now)
  }

  /** Gives it an empty disk. */
  install(host: Host): void {
    const { setup, sites } = this.plan
    const { id, secrets, servers } = this.sideOf(host)
    const first = `${servers[0]!.host} ${SERVER_PORT}`
    const server = [...DIRECTIVES, ...setup.directives, `deployment-id ${id}`, `quorum-writes ${sites.mode}`]
    if (host !== servers[0]) server.push(`replicaof ${first}`)
    const sentinel = [
      `sentinel monitor m ${first} 2`,
      ...(setup.written?.sentinel ?? []),
      `sentinel deployment-id m ${id}`,
      `sentinel down-after-milliseconds m ${setup.downAfterMs}`,
      'sentinel failover-timeout m 1000',
    ]
    const logins = sites.hasLogins ? loginLines(host, secrets) : []
    const lines = [...(host instanceof Machine ? server : sentinel), ...logins, '']
    ;(host as Machine).replaceDisk(lines.join('\n'))
  }

  sideOf(host: Host): Side {
    const { retired, sentinels, servers } = this.east
    return [...servers, ...retired, ...sentinels].some(each => each === host) ? this.east : this.west
  }

  other(side: Side): Side {
    return side === this.east ? this.west : this.east
  }

  /** By the latest record that any server has. */
  get active(): Side {
    const [latest] = this.servers.toSorted((a, b) => epochOf(b) - epochOf(a))
    return latest!.node.quorum.memberState.site?.record.active.id === 'west' ? this.west : this.east
  }

  isFragile({ id }: Side): boolean {
    return id === this.plan.sites.fragile
  }

  trouble(ms: number): void {
    this.troubledUntil = Math.max(this.troubledUntil, this.world.time.now + ms)
  }

  override wipe(host: Host): void {
    if (this.mayForget(host)) this.install(host)
  }

  cutPower(host: Host): void {
    if (this.plan.sites.mode !== 'receipt' || this.mayForget(host)) return host.losePower()
    this.world.network.unplug(host.host)
    host.kill()
  }

  /** One site always keeps a majority with data, so that no run needs an accepted loss. */
  mayForget(host: Host): boolean {
    if (!(host instanceof Machine)) return true
    const side = this.sideOf(host)
    const { forgotAt } = side
    const may = forgotAt.size === 0 || (this.isPaired && !this.hasDetached && this.isFragile(side))
    if (may) forgotAt.set(host, this.world.time.now)
    else this.world.note('*', `${host.host} keeps its files`)
    return may
  }

  /** Why this is not one active site with its standby, or null. It may be asked of one site alone. */
  illness(sides = [this.east, this.west]): string | null {
    const [servers, sentinels] = [sides.flatMap(each => each.servers), sides.flatMap(each => each.sentinels)]
    const down = [...servers, ...sentinels].find(host => !host.isRunning || host.isPaused)
    if (down !== undefined) return `${down.host} does not run`
    const primary = leaderOf({ servers })
    if (primary === undefined) return 'no server leads'
    for (const server of servers) {
      const wrong = this.illnessOf(server, primary)
      if (wrong !== null) return `${server.host} ${wrong}`
    }
    for (const { host, state } of sentinels) {
      const master = state.masters.get('m')!
      if (currentAddress(master).host !== primary.host) return `${host} names ${currentAddress(master).host}`
      if (master.odown || master.failoverState !== 'none') return `${host} is failing over`
    }
    const astray = sides.find(({ proxy }) => proxy.node.backend.shard.primary?.host !== primary.host)
    return astray === undefined ? null : `the proxy of ${astray.id} goes elsewhere`
  }

  private illnessOf(server: Machine, primary: Machine): string | null {
    const { pairing, quorum, replication } = server.node
    const isActive = this.sideOf(server) === this.sideOf(primary)
    if (!server.isReady) return 'starts'
    if ((roleOf(server) ?? 'active') !== (isActive ? 'active' : 'standby'))
      return `has the role ${roleOf(server)}`
    if (server.node.server.shuttingDown) return 'shuts down'
    if (epochOf(server) !== epochOf(primary)) return 'is in another site epoch'
    if (server !== primary && !(replication.linkUp() && replication.link.host === primary.host))
      return 'does not follow the primary'
    const isMember = primary.node.quorum.set!.members.some(({ id }) => id === quorum.memberId)
    if (isActive && !(isMember && quorum.memberState.intact)) return 'has no vote'
    return pairing.site?.hold ?? pairing.site?.refusal ?? null
  }
}
