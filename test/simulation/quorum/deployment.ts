/* An appliance with quorum writes, whose operator can change its mode and its size. */
import { DEFAULT_PERIODS } from '../../../sentinel/core/periods.ts'
import { allCommands } from '../../../server/commands/all.ts'
import { Appliance, SERVER_PORT } from '../scenarios/appliance.ts'
import type { Setup } from '../scenarios/plan.ts'
import type { VirtualDisk } from '../world/disk.ts'
import type { Machine } from '../world/machine.ts'
import { SENTINEL_PORT } from '../world/sentinel-machine.ts'

export type Mode = 'receipt' | 'durable' | 'fsync'

/** Without zones, `durable` promises what `fsync` does, so half of the seeds have it instead. */
export function varied(mode: Mode, seed: number): Mode {
  return mode === 'fsync' && seed % 4 < 2 ? 'durable' : mode
}

export interface QuorumSetup {
  /** With `no`, the servers are told nothing of quorum writes, and are held to the promise all the same. */
  readonly mode: Mode | 'no'
  /** They start without the mode, and an operator sets it while they serve. */
  readonly late: boolean
  /** With `late`: the dice of faults that strike as a set is founded. */
  readonly ambush?: number
  /** Each of the first servers has a zone of its own, so `durable` syncs only while the set has others. */
  readonly hasZones?: boolean
  readonly leaseMs: number
  readonly timeoutMs: number
  /** `replica-priority` of the first servers. */
  readonly priorities: readonly number[]
}

/** Shorter than Redis's, in proportion to down-after. */
export const SENTINEL_PERIODS = {
  publish: 500,
  tiltPeriod: 300,
  electionTimeout: 1000,
  slaveReconfTimeout: 1000,
}
const UNUSED_GROUPS = ['hash', 'set', 'sorted-set', 'stream', 'bitmap', 'hyperloglog', 'geo', 'cluster']
export const COMMANDS = allCommands.filter(({ group }) => !UNUSED_GROUPS.includes(group))
const COMMAND_TIMEOUT_MS = 1000
const RETRY_MS = 100
const DISCOVERY_MS = 200

export class Deployment extends Appliance {
  /** What the operator wants all servers to have. */
  mode: Mode | 'no'
  /** Since when all have it, also in their files; null while some have not. */
  modeSince: number | null = Number.NEGATIVE_INFINITY
  /** Until when a fault goes on that has begun later than the plan could know. */
  troubledUntil = 0
  /** Each is called once, when the next server is chosen to become the primary. */
  readonly onElection = new Set<(candidate: Machine) => void>()
  private readonly quorum: QuorumSetup
  /** The disks whose configuration has `mode`. */
  private switched = new Set<VirtualDisk>()

  constructor(seed: number, setup: Setup, quorum: QuorumSetup) {
    super(seed, setup, quorum.mode !== 'no')
    this.quorum = quorum
    this.mode = quorum.late ? 'no' : quorum.mode
    this.moreDirectives = index => this.directivesOf(index)
    for (const server of this.servers) {
      this.wipe(server)
      this.equip(server)
    }
    this.introduceSentinels()
  }

  /** Whether the mode promises that each confirmed write is synced. */
  get syncs(): boolean {
    return this.mode === 'fsync' || (this.mode === 'durable' && !this.quorum.hasZones)
  }

  /** The operator keeps trying each server until all have the mode. */
  switchTo(mode: Mode): void {
    this.mode = mode
    this.modeSince = null
    this.switched = new Set()
    this.switchNext(this.switched)
  }

  override scaleUp(): Machine {
    const server = super.scaleUp()
    this.equip(server)
    // The sentinels' next INFO, from which they learn of the server, would come after the run.
    this.world.time.after(DISCOVERY_MS, () => {
      for (const { state } of this.sentinels) state.periods.info = DISCOVERY_MS
      this.world.time.after(DISCOVERY_MS, () => {
        for (const { state } of this.sentinels) state.periods.info = DEFAULT_PERIODS.info
      })
    })
    return server
  }

  /** Tells those who wait for an election. */
  elects(candidate: Machine): void {
    const waiting = [...this.onElection]
    this.onElection.clear()
    for (const call of waiting) call(candidate)
  }

  private equip(server: Machine): void {
    server.commands = COMMANDS
    server.uptimeMs = this.world.random.below(10_000_000)
  }

  private switchNext(switched: Set<VirtualDisk>): void {
    if (switched !== this.switched) return
    const { random, time } = this.world
    const left = this.servers.filter(({ disk }) => !switched.has(disk))
    // A value that was set on a replica gives way to an earlier change that reaches it late.
    const undone = (server: Machine) =>
      server.isReady && server.node.server.settings.quorumWrites !== this.mode
    if (left.length === 0) left.push(...this.servers.filter(undone))
    if (left.length === 0) {
      // A value that only replicas have takes effect when one is promoted (docs/guarantees.md).
      if (this.primaries.length === 0) time.after(RETRY_MS, () => this.switchNext(switched))
      else this.modeSince = time.now
      return
    }
    const server = random.pick(left)
    const { disk } = server
    const lines = [...this.modeDirectives().map(line => `CONFIG SET ${line}`), 'CONFIG REWRITE']
    const { mode } = this
    this.commands(server, lines, COMMAND_TIMEOUT_MS, replies => {
      const done = replies.filter(reply => reply === '+OK').length === lines.length && server.disk === disk
      if (done) switched.add(disk)
      // A command of an earlier change may have overtaken those of the current one.
      if (mode !== this.mode) this.switchTo(this.mode)
      time.after(done ? random.between(0, 20) : RETRY_MS, () => this.switchNext(switched))
    })
  }

  private modeDirectives(): string[] {
    if (this.mode === 'no') return []
    return [...(this.mode === 'receipt' ? [] : ['appendonly yes']), `quorum-writes ${this.mode}`]
  }

  private directivesOf(index: number): string[] {
    const { mode, leaseMs, timeoutMs, priorities } = this.quorum
    const lines = [`replica-priority ${priorities[index] ?? 100}`, ...this.modeDirectives()]
    if (mode !== 'no') lines.push(`quorum-lease ${leaseMs}`, `quorum-timeout ${timeoutMs}`)
    if (this.quorum.hasZones && index < this.setup.servers) lines.push(`availability-zone z${index}`)
    const named = index < this.setup.servers ? undefined : this.sentinels[0]!.state.masters.get('m')!.primary
    if (named !== undefined) lines.push(`replicaof ${named.host} ${SERVER_PORT}`)
    return lines
  }

  /** They start as if they had run before, which saves each run the seconds in which they find each other. */
  private introduceSentinels(): void {
    const { sentinels, servers, world } = this
    const ids = sentinels.map(() => world.random.hex(40))
    const replicas = servers.slice(1).map(({ host }) => `sentinel known-replica m ${host} ${SERVER_PORT}\n`)
    const peers = sentinels.map(
      ({ host }, i) => `sentinel known-sentinel m ${host} ${SENTINEL_PORT} ${ids[i]}\n`,
    )
    for (const [i, sentinel] of sentinels.entries()) {
      const known = [`sentinel myid ${ids[i]}\n`, ...replicas, ...peers.toSpliced(i, 1)]
      sentinel.replaceDisk(this.sentinelConfig() + known.join(''))
      sentinel.periods = SENTINEL_PERIODS
    }
  }
}
