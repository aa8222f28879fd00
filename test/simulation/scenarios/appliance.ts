/* Real servers under real sentinels, with an init system that starts each process again when it ends. */
import { runTask } from '../../../server/node/scheduler/task.ts'
import { Caller } from '../world/caller.ts'
import type { Host } from '../world/host.ts'
import { Life } from '../world/life.ts'
import { Machine } from '../world/machine.ts'
import { SENTINEL_PORT, SentinelMachine } from '../world/sentinel-machine.ts'
import { World } from '../world/world.ts'
import type { Plan, Setup } from './plan.ts'

export const SERVER_PORT = 6379
const OPERATOR_TIMEOUT_MS = 10_000

export class Appliance {
  readonly world: World
  readonly setup: Setup
  readonly servers: Machine[]
  readonly sentinels: SentinelMachine[]
  /** Called before a host gets an empty disk. */
  onWipe: (host: Host) => void = () => {}
  private readonly operator: Life

  constructor({ seed, setup }: Plan) {
    const world = new World(seed)
    this.world = world
    this.setup = setup
    this.operator = new Life(world.time, 'operator')
    this.servers = Array.from({ length: setup.servers }, (_, i) => {
      return new Machine(world, serverHost(i), this.serverConfig(i))
    })
    this.sentinels = Array.from({ length: setup.sentinels }, (_, i) => {
      return new SentinelMachine(world, sentinelHost(i), this.sentinelConfig())
    })
  }

  get hosts(): Host[] {
    return [...this.servers, ...this.sentinels]
  }

  /** The running servers that take themselves for the primary. */
  get primaries(): Machine[] {
    return this.servers.filter(({ isReady, node }) => isReady && !node.replication.isReplica())
  }

  /** Starts a process on a host in `ms`, unless one runs there by then. */
  bootIn(host: Host, ms: number): void {
    this.world.time.after(ms, () => {
      if (host.isRunning) return
      this.world.note('*', `${host.host} starts`)
      host.boot()
    })
  }

  /** Gives a host, whose process has ended, the disk that it had on the first day. */
  wipe(host: Host): void {
    this.onWipe(host)
    if (host instanceof Machine) host.replaceDisk(this.serverConfig(this.servers.indexOf(host)))
    else if (host instanceof SentinelMachine) host.replaceDisk(this.sentinelConfig())
  }

  /** An operator runs a command on a server or a sentinel. */
  command(host: Host, line: string): void {
    const { world, operator } = this
    const port = host instanceof Machine ? SERVER_PORT : SENTINEL_PORT
    const caller = new Caller(world.network, operator, host.host, port)
    runTask(
      (function* () {
        const [reply = 'no reply'] = yield* caller.ask([line], OPERATOR_TIMEOUT_MS)
        world.note('operator', `${host.host} ${line}: ${reply}`)
        caller.close()
      })(),
    )
  }

  private serverConfig(index: number): string {
    const { directives, lastNeverPromoted, servers } = this.setup
    const lines = ['repl-diskless-sync-delay 0', ...directives]
    if (index > 0) lines.push(`replicaof ${serverHost(0)} ${SERVER_PORT}`)
    if (lastNeverPromoted && index === servers - 1) lines.push('replica-priority 0')
    return `${lines.join('\n')}\n`
  }

  private sentinelConfig(): string {
    const { sentinels, downAfterMs } = this.setup
    return [
      `sentinel monitor m ${serverHost(0)} ${SERVER_PORT} ${Math.floor(sentinels / 2) + 1}`,
      `sentinel down-after-milliseconds m ${downAfterMs}`,
      'sentinel failover-timeout m 6000',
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
