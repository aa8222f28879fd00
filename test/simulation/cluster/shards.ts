/* Real nodes that form a cluster, by the commands that an operator would send. */

import { Digest } from '../../../server/cluster/bus/packet.ts'
import type { Cluster } from '../../../server/cluster/cluster.ts'
import { runTask, type Task } from '../../../server/scheduler/task.ts'
import { keySlot, SLOT_COUNT } from '../../../shared/bytes/key-slot.ts'
import { found, lacksRecord } from '../quorum/record.ts'
import { isLimited, Manners, type Subject } from '../scenarios/strains.ts'
import { Caller } from '../world/caller.ts'
import { VirtualClient } from '../world/client.ts'
import type { Written } from '../world/host.ts'
import { Life } from '../world/life.ts'
import { Machine } from '../world/machine.ts'
import { World } from '../world/world.ts'

export const PORT = 6379
/** The init system's delay before it starts a process again that has ended by itself. */
const RESTART_MS = 300
const OPERATOR_TIMEOUT_MS = 5000
/** More servers than this begin with their nodes.conf: meeting would take them most of a run. */
const MEETING_MAX = 20

export const RECORDED = 'deployment-id d'
/** Lower seeds keep the runs for which they are pinned. */
const RECORDED_FROM = 2_300_000

/** The directive, for every other seed. */
export function recordedIn(seed: number): string[] {
  return seed >= RECORDED_FROM && seed % 2 === 1 ? [RECORDED] : []
}

export interface ClusterSetup {
  readonly shards: number
  /** The first are the primaries; the others are dealt out to them as replicas. */
  readonly servers: number
  /** The last of them form a shard without slots. */
  readonly spares?: number
  /** Whether each announces a host name. */
  readonly hasNames?: boolean
  /** Whether each passes for a release without the registers, so that Redis's rule holds. */
  readonly isMixed?: boolean
  readonly written?: Written
  /** For a cluster beside another deployment, whose servers have the usual addresses. */
  readonly beside?: World
  readonly nodeTimeoutMs: number
  /** Lines of every configuration file. */
  readonly directives: readonly string[]
}

export function clusterOf({ node }: Machine): Cluster {
  return node.cluster!
}

export function idOf(server: Machine): string {
  return clusterOf(server).topology.myself.id
}

export function slotOf(key: string): number {
  return keySlot(Buffer.from(key), 0, key.length)
}

export class Shards {
  readonly world: World
  readonly setup: ClusterSetup
  readonly manners: Manners
  readonly servers: Machine[] = []
  /** For each shard, a key in the slots that it begins with. */
  readonly keys: string[] = []
  /** Called before an operator sends a request. */
  onRequest: (server: Machine, words: readonly string[]) => void = () => {}
  /** Those that pass for an earlier release. */
  readonly unupgraded = new Set<Machine>()
  /** Whether `form` founds the shards: they have quorum writes, and the setup has no `deployment-id`. */
  readonly foundsItself: boolean
  private readonly operator: Life

  /** No process runs yet. */
  constructor(seed: number, setup: ClusterSetup) {
    this.world = setup.beside ?? new World(seed, setup.written)
    this.foundsItself = lacksRecord(setup.directives.join()) && setup.written === undefined
    this.setup = this.foundsItself ? { ...setup, directives: [RECORDED, ...setup.directives] } : setup
    this.manners = new Manners(this.world)
    this.operator = new Life(this.world.time, 'operator')
    for (let i = 0; i < setup.servers; i++) this.addServer()
    for (let shard = 0, n = 0; shard < setup.shards; n++) {
      const slot = slotOf(`k${n}`)
      if (slot < this.firstSlot(shard) || slot >= this.firstSlot(shard + 1)) continue
      this.keys.push(`k${n}`)
      shard++
      n = 0
    }
  }

  addServer(...more: string[]): Machine {
    const { nodeTimeoutMs, hasNames, directives } = this.setup
    let number = this.servers.length + (this.setup.beside ? 101 : 1)
    while (this.servers.some(({ host }) => host === `10.0.1.${number}`)) number++
    const lines = ['cluster-enabled yes', `cluster-node-timeout ${nodeTimeoutMs}`, ...directives, ...more]
    if (hasNames) lines.push(`cluster-announce-hostname node-${number}`)
    const server = new Machine(this.world, `10.0.1.${number}`, lines.join('\n'))
    this.world.network.names.set(`node-${number}`, server.host)
    server.onExit = code => code === 0 && this.bootIn(server, RESTART_MS)
    if (this.setup.isMixed) this.unupgraded.add(server)
    server.onCreate = () => this.disguise(server)
    this.servers.push(server)
    return server
  }

  private disguise(server: Machine): void {
    const { bus } = clusterOf(server)
    const send = bus.send.bind(bus)
    bus.send = (link, packet) => {
      const isOld = this.unupgraded.has(server) && packet.header !== null
      send(link, isOld ? { ...packet, header: { ...packet.header, digest: Digest.none } } : packet)
    }
  }

  /** Servers that do not run get other addresses, and their names follow. */
  readdress(hosts: ReadonlyMap<Machine, string>): void {
    const { names } = this.world.network
    const moves = new Map(hosts.entries().map(([{ host }, next]) => [host, next]))
    for (const [name, host] of names) names.set(name, moves.get(host) ?? host)
    for (const [server, host] of hosts) Object.assign(server, { host })
  }

  firstSlot(shard: number): number {
    return Math.floor((shard * SLOT_COUNT) / this.setup.shards)
  }

  /** Starts the processes, and returns when the cluster is whole. */
  form(): this {
    const { servers, world } = this
    const areAcquainted = servers.length > MEETING_MAX
    if (areAcquainted) this.installNodesFiles()
    for (const server of servers) server.boot()
    world.runUntil(() => servers.every(({ isReady }) => isReady))
    if (!areAcquainted) this.introduce()
    this.settle()
    if (this.foundsItself) this.found()
    return this
  }

  /** Gives each shard its record, with all its nodes as voters. */
  found(): void {
    const shards = Map.groupBy(this.servers, server => this.primaryOf(server))
    for (const [primary, nodes] of shards) found(this.world, [...new Set([primary, ...nodes])])
  }

  private installNodesFiles(): void {
    const { servers, world, setup } = this
    const ids = servers.map(() => world.random.hex(40))
    const lines = servers.map(({ host }, i) => {
      const shard = i % setup.shards
      const [role, slots] =
        i === shard
          ? ['master -', ` ${this.firstSlot(i)}-${this.firstSlot(i + 1) - 1}`]
          : [`slave ${ids[shard]}`, '']
      return `${ids[i]} ${host}:${PORT},,shard-id=${ids[shard]} ${role} 0 0 ${shard + 1} connected${slots}`
    })
    for (const [i, { disk }] of servers.entries()) {
      disk.install('/nodes.conf', lines.with(i, lines[i]!.replace(/master|slave/, 'myself,$&')).join('\n'))
    }
  }

  private introduce(): void {
    const { servers, setup } = this
    servers.forEach((server, i) => {
      this.demand(server, `CLUSTER SET-CONFIG-EPOCH ${i + 1}`)
      if (i < setup.shards)
        this.demand(server, `CLUSTER ADDSLOTSRANGE ${this.firstSlot(i)} ${this.firstSlot(i + 1) - 1}`)
    })
    for (const server of servers.slice(1)) this.demand(server, `CLUSTER MEET ${servers[0]!.host} ${PORT}`)
    this.until(() => servers.every(server => clusterOf(server).state.peers().length === servers.length - 1))
    const firstSpare = servers.length - (setup.spares ?? 0)
    servers.forEach((server, i) => {
      const primary = servers[i < firstSpare ? i % setup.shards : firstSpare]!
      if (primary !== server) this.demand(server, `CLUSTER REPLICATE ${idOf(primary)}`)
    })
  }

  /** Lets time pass until the reply has come; it is raw RESP, without the last line end. */
  ask(server: Machine, line: string): string | null {
    const client = new VirtualClient(this.world, server.host)
    const reply = client.ask(line)
    client.close()
    return reply
  }

  /** Like `ask`; throws unless the reply is OK. */
  demand(server: Machine, line: string): void {
    const reply = this.ask(server, line)
    if (reply !== '+OK') throw new Error(`${server.host} ${line}: ${reply}`)
  }

  /** Sends requests one after the other while time passes, as far as the replies are OK. */
  command(...requests: [Machine, string][]): void {
    runTask(this.sequence(requests))
  }

  /** The same as a task, which returns whether all were. NOKEY counts as OK. */
  *sequence(requests: readonly [Machine, string][]): Task<boolean> {
    const { world, operator } = this
    for (const [server, line] of requests) {
      const { host } = server
      this.onRequest(server, line.split(' '))
      const caller = new Caller(world.network, operator, host, PORT)
      const [reply = 'no reply'] = yield* caller.ask([line], OPERATOR_TIMEOUT_MS)
      caller.close()
      world.note('operator', `${host} ${line.slice(0, 120)}: ${reply}`)
      if (reply !== '+OK' && reply !== '+NOKEY') return false
    }
    return true
  }

  get subject(): Subject {
    const { manners, servers, world } = this
    return {
      manners,
      servers,
      world,
      command: (...request) => this.command(request),
      bootIn: (server, ms) => this.bootIn(server, ms),
      // A damaged server that is alone in its shard exits (docs/damage.md).
      mayForget: server => servers.filter(each => this.primaryOf(each) === this.primaryOf(server)).length > 1,
    }
  }

  bootIn(server: Machine, ms: number): void {
    this.world.time.after(ms, () => {
      if (server.isRunning || !this.servers.includes(server)) return
      this.world.note('*', `${server.host} starts`)
      server.boot()
    })
  }

  /** Nothing passes between these and the other servers, until the network is healed. */
  isolate(...inside: Machine[]): void {
    for (const { host } of inside) {
      for (const other of this.servers.filter(each => !inside.includes(each))) {
        this.world.network.cut(host, other.host)
        this.world.network.cut(other.host, host)
      }
    }
  }

  /** Like `World.runUntil`, in larger steps. */
  until(holds: () => boolean, withinMs = 60_000): void {
    const deadline = this.world.time.now + withinMs
    while (!holds() && this.world.time.now < deadline) this.world.run(50)
    this.world.runUntil(holds, 0)
  }

  settle(): void {
    const deadline = this.world.time.now + 60_000
    while (this.illness() !== null && this.world.time.now < deadline) this.world.run(100)
    if (this.illness() !== null)
      throw new Error(`${this.illness()}\n${this.world.trace.slice(-40).join('\n')}`)
  }

  /** Null if all nodes run, serve, agree on slots and roles, and all replicas have their primary's stream. */
  illness(): string | null {
    const { servers } = this
    for (const server of servers) {
      if (!server.isReady || server.node.server.shuttingDown) return `${server.host} is not ready`
      const { state, topology } = clusterOf(server)
      const { replication } = server.node
      if (!topology.isUp) return `the cluster is down for ${server.host}`
      const failing = state.peers().find(node => node.isFailing)
      if (failing !== undefined) return `${server.host} suspects ${failing.ip}`
      const primary = servers.find(each => idOf(each) === topology.myself.primary?.id)
      if (replication.isReplica() !== (primary !== undefined)) return `${server.host} is not in its role`
      const followed = this.world.network.names.get(replication.link.host) ?? replication.link.host
      if (primary !== undefined && (!replication.linkUp() || followed !== primary.host)) {
        return `${server.host} does not have the stream of ${primary.host}`
      }
    }
    const views = servers.map(viewOf)
    const odd = views.findIndex(view => view !== views[0])
    return odd < 0
      ? null
      : `${servers[0]!.host} and ${servers[odd]!.host} disagree:\n${views[0]}\n${views[odd]}`
  }

  /** Null unless a node lacks memory or its disk. It tries a failed disk again only once a second. */
  shortage(): string | null {
    for (const server of this.servers) {
      if (isLimited(server)) return `${server.host} has a memory limit`
      if (server.node.gates.admission.diskError() !== null) return `${server.host} cannot write to its disk`
    }
    return null
  }

  /** Itself, if it follows none of them. */
  primaryOf(server: Machine): Machine {
    const { primary } = clusterOf(server).topology.myself
    return this.servers.find(each => idOf(each) === primary?.id) ?? server
  }

  /** The running server that takes itself for the owner of a key. */
  owner(key: string): Machine | undefined {
    return this.servers.find(server => {
      if (!server.isReady) return false
      const { topology } = clusterOf(server)
      return topology.owner(slotOf(key)) === topology.myself
    })
  }
}

function viewOf(server: Machine): string {
  const cluster = clusterOf(server)
  const roles = [...cluster.state.members.values()].map(({ ip, primary }) => `${ip}>${primary?.ip ?? ''}`)
  const slots = cluster
    .ranges()
    .map(({ first, last, owner }) => `${first}-${last}@${owner.ip}#${owner.configEpoch}`)
  return [...roles.sort(), ...slots].join(' ')
}
