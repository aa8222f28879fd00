/* A cache with the files of `holdfast init --cache`, and no operator. */
import { mkdtempDisposableSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { init } from '../../../cli/init/init.ts'
import { planOf } from '../../../cli/init/plan.ts'
import { votersOf } from '../../../shared/replication/deployment.ts'
import { Shards } from '../cluster/shards.ts'
import { VirtualClient } from '../world/client.ts'
import { Machine } from '../world/machine.ts'
import { SentinelMachine } from '../world/sentinel-machine.ts'
import { World } from '../world/world.ts'

export const HOSTS = ['10.0.1.1', '10.0.1.2', '10.0.1.3']
const REPLY_MS = 300

/** By the kind of program; without the clients' password. */
function filesOf(hosts: string[], more) {
  const { path, remove } = mkdtempDisposableSync(join(tmpdir(), 'holdfast-cache-'))
  const flags = { hosts, output: path, cache: true, ...more }
  init(flags)
  const files = { server: [], sentinel: [], proxy: [] }
  for (const { kind, host, configFile } of planOf(flags).services) {
    const text = readFileSync(join(path, host, configFile), 'latin1')
    files[kind].push(kind === 'server' ? text.replace(/^requirepass .*/m, '') : text)
  }
  remove()
  return files
}

abstract class Cache {
  abstract readonly world: World
  /** The three servers that hold the keys with the prefix. */
  abstract readonly servers: Machine[]
  abstract readonly prefix: string
  abstract wipe(server: Machine): void
  /** The sentinels, or the other shards, lose their disks and start again. */
  abstract wipeOthers(): void
  protected abstract isNamed(primary: Machine): boolean

  /** Undefined if no reply comes at once. */
  ask({ host }: Machine, line: string): string | undefined {
    const client = new VirtualClient(this.world, host)
    const end = this.world.time.now + REPLY_MS
    if (!client.isClosed) client.send(line)
    while (client.replies.length === 0 && !client.isClosed && this.world.time.now < end) this.world.run(5)
    client.close()
    return client.replies[0]
  }

  /** Waits for a primary that all running servers follow as its voters. */
  serving(): Machine {
    this.world.run(2000)
    for (let steps = 0; steps < 1200 && this.primary() === undefined; steps++) this.world.run(100)
    this.world.runUntil(() => this.primary() !== undefined, 0)
    return this.primary()
  }

  private primary(): Machine | undefined {
    const running = this.servers.filter(({ isRunning }) => isRunning)
    const [primary, other] = running.filter(({ node }) => !node.replication.linkUp())
    if (primary === undefined || other !== undefined || !this.isNamed(primary)) return undefined
    const { deployment, quorum } = primary.node
    const lists = members =>
      running.every(({ node }) => members.some(({ id }) => id === node.quorum.memberId))
    if (deployment.state !== 'confirmed' || !lists(votersOf(deployment.record))) return undefined
    return quorum.state === 'off' || (quorum.state === 'leader' && lists(quorum.set.members))
      ? primary
      : undefined
  }
}

export class WithSentinels extends Cache {
  readonly world: World
  readonly servers: Machine[]
  readonly prefix = ''
  private readonly files
  private sentinels: SentinelMachine[] = []

  constructor(seed = 1, flags = {}) {
    super()
    this.files = filesOf(HOSTS, flags)
    this.world = new World(seed)
    this.servers = HOSTS.map((host, at) => new Machine(this.world, host, this.files.server[at]))
    for (const server of this.servers) server.boot()
    this.wipeOthers()
  }

  wipe(server: Machine, edit = (text: string) => text): void {
    server.replaceDisk(edit(this.files.server[this.servers.indexOf(server)]))
  }

  wipeOthers(): void {
    for (const sentinel of this.sentinels) sentinel.kill()
    this.sentinels = HOSTS.map((host, at) => new SentinelMachine(this.world, host, this.files.sentinel[at]))
    for (const sentinel of this.sentinels) sentinel.boot()
  }

  protected isNamed({ host }: Machine): boolean {
    return this.sentinels.every(({ state }) => {
      const named = state.masters.get('mymaster').primary
      return named.host === host && !named.sdown
    })
  }
}

export class WithShards extends Cache {
  readonly world: World
  readonly servers: Machine[]
  readonly prefix: string
  private readonly shards: Shards
  private readonly files: string[]

  constructor(seed = 1, flags = {}, names = 'node-') {
    super()
    this.shards = new Shards(seed, { shards: 3, servers: 9, nodeTimeoutMs: 5000, directives: [] })
    const { keys, servers, world } = this.shards
    const hosts = servers.map((_, at) => `${names}${at + 1}`)
    this.files = filesOf(hosts, { shards: 3, ...flags }).server
    this.world = world
    this.servers = servers.slice(0, 3)
    this.prefix = `{${keys[0]}}`
    for (const server of servers) this.wipe(server)
    for (const server of servers) server.boot()
  }

  wipe(server: Machine): void {
    server.replaceDisk(this.files[this.shards.servers.indexOf(server)])
  }

  wipeOthers(): void {
    for (const server of this.shards.servers.slice(3)) {
      server.kill()
      this.wipe(server)
      server.boot()
    }
  }

  protected isNamed(primary: Machine): boolean {
    const isWhole = this.servers.some(({ isRunning }) => !isRunning) || this.shards.illness() === null
    return isWhole && primary.node.cluster.topology.isUp && this.shards.owner(this.prefix) === primary
  }
}
