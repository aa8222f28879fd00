/* Real servers under real sentinels, with an init system that starts each process again when it ends. */
import { runTask } from '../../../server/scheduler/task.ts'
import { foundingOf, ID, lacksRecord } from '../quorum/record.ts'
import { Caller } from '../world/caller.ts'
import type { Host } from '../world/host.ts'
import { Life } from '../world/life.ts'
import { Machine } from '../world/machine.ts'
import type { ProxyMachine } from '../world/proxy-machine.ts'
import { SENTINEL_PORT, SentinelMachine } from '../world/sentinel-machine.ts'
import { World } from '../world/world.ts'
import type { Setup } from './plan.ts'
import { Manners } from './strains.ts'

export const SERVER_PORT = 6379
const OPERATOR_TIMEOUT_MS = 10_000
const FOUND_AGAIN_MS = 50

export class Appliance {
  readonly world: World
  readonly setup: Setup
  readonly manners: Manners
  readonly servers: Machine[] = []
  readonly sentinels: SentinelMachine[]
  readonly proxies: ProxyMachine[] = []
  /** The lines that a server's new disk has after those of the setup; `index` counts the servers from 0. */
  moreDirectives: (index: number) => string[] = () => []
  /** Called before a host gets an empty disk. */
  onWipe: (host: Host) => void = () => {}
  onNewServer: (server: Machine) => void = () => {}
  /** The number of servers that there have been, and where each of those that are left came in. */
  private built = 0
  private readonly indexes = new Map<Machine, number>()
  private readonly operator: Life

  /** With quorum writes it is founded as soon as it runs, unless the setup has an ID: then the caller does that. */
  constructor(seed: number, given: Setup, hasQuorum = lacksRecord(given.directives.join())) {
    const founds = hasQuorum && given.id === undefined && given.written === undefined
    const setup = founds ? { ...given, id: ID } : given
    const world = new World(seed, setup.written)
    this.world = world
    this.setup = setup
    this.manners = new Manners(world)
    this.operator = new Life(world.time, 'operator')
    for (let i = 0; i < setup.servers; i++) this.addServer()
    this.sentinels = Array.from({ length: setup.sentinels }, (_, i) => {
      return new SentinelMachine(world, sentinelHost(i), this.sentinelConfig())
    })
    if (founds) this.foundSoon()
  }

  private foundSoon(): void {
    const { sentinels, servers, world } = this
    world.time.after(FOUND_AGAIN_MS, () => {
      if (!servers.every(({ isReady }) => isReady)) return this.foundSoon()
      const password = servers[0].node.server.store.text('requirepass')
      const lines = [...(password ? [`AUTH ${password}`] : []), foundingOf(servers, sentinels)]
      this.commands(
        servers[0],
        lines,
        OPERATOR_TIMEOUT_MS,
        replies => replies.at(-1) === '+OK' || this.foundSoon(),
      )
    })
  }

  get hosts(): Host[] {
    return [...this.servers, ...this.sentinels]
  }

  /** The running servers that take themselves for the primary. */
  get primaries(): Machine[] {
    return this.servers.filter(({ isReady, node }) => isReady && !node.replication.isReplica())
  }

  /** A new host, which is not started yet. */
  addServer(): Machine {
    const index = this.built++
    const server = new Machine(this.world, serverHost(index), this.serverConfig(index))
    this.indexes.set(server, index)
    this.servers.push(server)
    return server
  }

  scaleUp(): Machine {
    const server = this.addServer()
    this.onNewServer(server)
    this.bootIn(server, 0)
    return server
  }

  /** No process is started on this host any more. */
  removeServer(server: Machine): void {
    this.indexes.delete(server)
    this.servers.splice(this.servers.indexOf(server), 1)
  }

  /** Starts a process on a host in `ms`, unless one runs there by then. */
  bootIn(host: Host, ms: number): void {
    this.world.time.after(ms, () => {
      if (host.isRunning || !this.hosts.includes(host)) return
      this.world.note('*', `${host.host} starts`)
      host.boot()
    })
  }

  /** Gives a host, whose process has ended, the disk that it had on the first day. */
  wipe(host: Host): void {
    this.onWipe(host)
    if (host instanceof Machine) host.replaceDisk(this.serverConfig(this.indexes.get(host)!))
    else if (host instanceof SentinelMachine) host.replaceDisk(this.sentinelConfig())
  }

  /** An operator runs a command on a server or a sentinel. */
  command(host: Host, line: string): void {
    this.commands(host, [line], OPERATOR_TIMEOUT_MS, () => {})
  }

  /** `done` gets the replies, as far as they have come in time. */
  commands(host: Host, lines: string[], timeoutMs: number, done: (replies: string[]) => void): void {
    const { world, operator } = this
    const port = host instanceof Machine ? SERVER_PORT : SENTINEL_PORT
    // The sentinels of `up` take orders only from their own machine, where its operator is.
    const from = world.written && port === SENTINEL_PORT ? new Life(world.time, '127.0.0.1') : operator
    const caller = new Caller(world.network, from, host.host, port)
    runTask(
      (function* () {
        const replies = yield* caller.ask(lines, timeoutMs)
        world.note('operator', `${host.host} ${lines.join('; ')}: ${replies.join('; ') || 'no reply'}`)
        caller.close()
        done(replies)
      })(),
    )
  }

  private serverConfig(index: number): string {
    const { directives, id, lastNeverPromoted, servers } = this.setup
    const lines = ['repl-diskless-sync-delay 0', ...directives]
    if (id) lines.push(`deployment-id ${id}`)
    if (index > 0) lines.push(`replicaof ${serverHost(0)} ${SERVER_PORT}`)
    if (lastNeverPromoted && index === servers - 1) lines.push('replica-priority 0')
    return [...lines, ...this.moreDirectives(index), ''].join('\n')
  }

  sentinelConfig(): string {
    const { id, sentinels, downAfterMs, failoverTimeoutMs = 6000 } = this.setup
    return [
      `sentinel monitor m ${serverHost(0)} ${SERVER_PORT} ${Math.floor(sentinels / 2) + 1}`,
      ...(this.setup.written?.sentinel ?? []),
      `sentinel down-after-milliseconds m ${downAfterMs}`,
      `sentinel failover-timeout m ${failoverTimeoutMs}`,
      ...(id ? [`sentinel deployment-id m ${id}`] : []),
      '',
    ].join('\n')
  }
}

function serverHost(index: number): string {
  return `10.0.1.${index + 1}`
}

function sentinelHost(index: number): string {
  return `10.0.2.${index + 1}`
}
