/*
 * A model of a server, as far as a sentinel can observe one: role, data and its history, INFO, ROLE, PUBLISH
 * and the transaction that changes its role. After a kill, its configuration file has the state of the last
 * CONFIG REWRITE, and the test chooses its data. A replica uses the real lineage guard; without it, it
 * behaves like a redis-server.
 */
import { LineageGuard } from '../../../server/replication/lineage-guard.ts'
import { ROLE_CHANGED, SHUTTING_DOWN } from '../../../shared/replication/hello.ts'
import type { Socket, VirtualNetwork } from '../world/network.ts'
import type { SeededRandom } from '../world/random.ts'
import type { Image, Write } from './data-model.ts'
import { emptyImage, keysOf, lineageOfImage, mayContinue, renamed, write } from './data-model.ts'
import { type Commands, Process } from './process.ts'

const REPLICATION_MS = 100
/** A replica asks a primary that its guard refused again after this delay. */
const GUARDED_MS = 1000
const PUSH_HELLO_DELAY_MAX_MS = 300
/** How long an up-to-date replica needs to take over. */
const HANDOVER_MAX_MS = 20

export class ServerModel extends Process {
  readonly port = 6379
  readonly priority: number
  runId: string
  /** null for a primary. */
  masterHost: string | null
  image: Image
  /** The data in its file. */
  saved: Image | null = null
  linkUp = false
  /** NaN: it has had none since it started. */
  linkDownSince = Number.NaN
  loadingUntil = 0
  /** Set by chaos: the probabilities that a published hello is lost, or delivered twice. */
  dropHello = 0
  duplicateHello = 0
  /** Called when the server is told to become a primary. */
  onPromoted: (server: ServerModel) => void = () => undefined

  /** replica-lineage-guard-seconds; 0 for the behaviour of a redis-server. */
  guardSeconds = 20
  /** Whether clients write to it while it is a primary. */
  writing = true
  /** The last write that was confirmed to a client. */
  written: Write | null = null
  /** State of CLIENT PAUSE WRITE, and of FAILOVER: its target and its timeout. */
  private writesPausedUntil = 0
  private handingOver: { target: ServerModel; until: number } | null = null
  readonly guard: LineageGuard
  private startedAt: number
  private loadedKeys = 0
  private linkedTo = ''
  private askAgainAt = 0
  private rewritten: string | null
  private readonly subscribers = new WeakSet<Socket>()
  private lastContact = 0

  constructor(
    host: string,
    masterHost: string | null,
    priority: number,
    network: VirtualNetwork,
    random: SeededRandom,
  ) {
    super(host, network, random)
    this.masterHost = masterHost
    this.rewritten = masterHost
    this.priority = priority
    this.runId = random.hex(40)
    this.image = emptyImage(random.hex(40))
    this.startedAt = this.clock.now
    const silent = { debug() {}, verbose() {}, notice() {}, warning() {} }
    const guarded = {
      seconds: () => this.guardSeconds,
      // For the guard, zero means never, and a real clock is never zero.
      now: () => this.clock.now + 1,
      lineage: () => this.lineage(),
      idleSince: () => false,
    }
    this.guard = new LineageGuard(guarded, silent)
    this.beginLife()
    this.replicate()
  }

  kill(): void {
    if (!this.alive) return
    this.life.close()
    this.writesPausedUntil = 0
    this.handingOver = null
    for (const replica of this.connectedReplicas()) replica.readToEnd(this)
  }

  /** Ends in an orderly way, which takes a moment. */
  shutDown(): void {
    if (this.isHoldfast) this.publish(SHUTTING_DOWN)
    this.clock.after(this.network.fastestMs + this.network.slowestMs + 1, () => this.kill())
  }

  /** The system delivers what a dead primary has sent, and then the end of the connection. */
  private readToEnd(primary: ServerModel): void {
    const { image, runId } = primary
    if (this.paused || this.linkedTo !== runId || !this.mayTalkTo(primary)) return
    this.clock.after(this.network.fastestMs + this.random.between(0, this.network.slowestMs), () => {
      if (!this.alive || !this.linkUp || this.linkedTo !== runId) return
      this.image = { ...image }
      this.lastContact = this.clock.now
      this.loseLink()
    })
  }

  /** Whether a client's write would be confirmed now. */
  get takesWrites(): boolean {
    const { now } = this.clock
    const waits = this.handingOver !== null || now < this.writesPausedUntil || now < this.loadingUntil
    return this.alive && !this.paused && this.masterHost === null && !waits
  }

  get offset(): number {
    return this.image.offset
  }

  get data(): Write | null {
    return this.image.data
  }

  private lineage() {
    const role = this.masterHost === null ? 'master' : 'slave'
    const lineage = lineageOfImage(this.image, role, this.runId, this.clock.now - this.startedAt)
    lineage.loading = this.clock.now < this.loadingUntil
    lineage.loadedKeys = this.loadedKeys
    return lineage
  }

  save(): void {
    this.saved = this.image
  }

  /**
   * Restarts with its last written configuration and a new run id, and loads its data for this long:
   * everything it had, what was saved, or nothing.
   */
  restart(loadingMs: number, data: 'kept' | 'saved' | 'empty' = 'kept'): void {
    if (this.alive) return
    this.beginLife()
    const file = data === 'kept' ? this.image : data === 'saved' ? this.saved : null
    this.image = file ?? emptyImage(this.random.hex(40))
    if (file !== null && this.rewritten === null) this.image = renamed(file, this.random.hex(40))
    this.loadedKeys = keysOf(this.image.data)
    this.startedAt = this.clock.now
    const { origin } = this.guard
    this.guard.released()
    this.guard.restored(file === null ? null : origin, loadingMs)
    this.masterHost = this.rewritten
    this.runId = this.random.hex(40)
    this.loadingUntil = this.clock.now + loadingMs
    this.linkUp = false
    this.linkDownSince = Number.NaN
  }

  protected received(commands: Commands, reply: (value: unknown) => void, client: Socket): void {
    if (commands[0]![0] === 'SUBSCRIBE') return void this.subscribers.add(client)
    const replies = commands.map(command => this.run(client, command))
    // For a transaction, EXEC contains all commands in between.
    reply(commands.at(-1)![0] === 'EXEC' ? replies.slice(1, -1) : replies.at(-1))
  }

  private run(client: Socket, command: readonly string[]): unknown {
    const loading = this.clock.now < this.loadingUntil
    const name = command[0]!.toUpperCase()
    if (name === 'INFO') return this.infoText(loading)
    if (loading && name !== 'CLIENT') return { error: 'LOADING Redis is loading the dataset in memory' }
    switch (name) {
      case 'PING':
        return 'PONG'
      case 'ROLE':
        return this.masterHost === null
          ? ['master', this.offset, []]
          : ['slave', this.masterHost, this.port, this.linkUp ? 'connected' : 'connect', this.offset]
      case 'PUBLISH':
        return this.publish(command[2]!)
      case 'SLAVEOF':
        this.slaveof(command[1]!)
        return 'OK'
      case 'CONFIG':
        this.rewritten = this.masterHost
        return 'OK'
      case 'FAILOVER':
        return this.failover(command[2]!, Number(command[5]))
      case 'CLIENT':
        if (command[1] === 'KILL') return this.killClients(client, command[3] === 'pubsub')
        this.writesPausedUntil = command[1] === 'PAUSE' ? this.clock.now + Number(command[2]) : 0
        return 'OK'
      default:
        return 'OK'
    }
  }

  slaveof(target: string): void {
    if (target === 'NO') {
      if (this.masterHost !== null) {
        this.onPromoted(this)
        this.image = renamed(this.image, this.random.hex(40))
        this.guard.released()
      }
      this.masterHost = null
      this.tellRole()
    } else if (this.masterHost !== target || this.guard.active) {
      this.masterHost = target
      this.guard.released()
      this.askAgainAt = 0
      this.linkUp = false
      this.linkDownSince = this.clock.now
      this.tellRole()
    }
  }

  private get isHoldfast(): boolean {
    return this.guardSeconds > 0
  }

  private tellRole(): void {
    if (this.isHoldfast) this.publish(ROLE_CHANGED)
  }

  private failover(host: string, timeoutMs: number): unknown {
    if (this.masterHost !== null) return { error: 'ERR FAILOVER is not valid when server is a replica.' }
    if (this.handingOver !== null) return { error: 'ERR FAILOVER already in progress.' }
    const target = this.connectedReplicas().find(each => each.host === host)
    if (target === undefined) return { error: 'ERR FAILOVER target HOST and PORT is not a replica.' }
    this.handingOver = { target, until: this.clock.now + timeoutMs }
    this.handOverSoon()
    return 'OK'
  }

  private handOverSoon(): void {
    this.clock.after(this.random.between(1, HANDOVER_MAX_MS), () => {
      if (this.handingOver === null) return
      const { target, until } = this.handingOver
      if (this.clock.now >= until || this.masterHost !== null) this.handingOver = null
      else if (this.paused || target.paused || !target.alive || !this.mayTalkTo(target)) this.handOverSoon()
      else this.handOverTo(target)
    })
  }

  private handOverTo(target: ServerModel): void {
    this.handingOver = null
    this.onPromoted(target)
    target.image = renamed(this.image, this.random.hex(40))
    target.masterHost = null
    target.tellRole()
    this.masterHost = target.host
    this.tellRole()
    this.connect(target)
  }

  private killClients(mine: Socket, pubsub: boolean): number {
    const killed = [...this.clients].filter(each => each !== mine && this.subscribers.has(each) === pubsub)
    for (const client of killed) client.destroy()
    return killed.length
  }

  publish(text: string): number {
    const subscribers = [...this.clients].filter(each => this.subscribers.has(each))
    for (const client of subscribers) {
      if (this.random.chance(this.dropHello)) continue
      client.post([null, text])
      if (!this.random.chance(this.duplicateHello)) continue
      this.clock.after(this.random.between(0, PUSH_HELLO_DELAY_MAX_MS), () => client.post([null, text]))
    }
    return subscribers.length
  }

  private infoText(loading: boolean): string {
    const uptime = Math.floor((this.clock.now - this.startedAt) / 1000)
    const lines = [`run_id:${this.runId}`, `uptime_in_seconds:${uptime}`, `loading:${loading ? 1 : 0}`]
    lines.push(`rdb_last_load_keys_loaded:${this.loadedKeys}`)
    if (this.data !== null) lines.push(`db0:keys=${keysOf(this.data)},expires=0,avg_ttl=0`)
    if (this.isHoldfast) lines.push('holdfast_version:1.0.0')
    lines.push('master_failover_state:no-failover')
    if (this.masterHost === null) {
      lines.push('role:master')
      const replicas = this.connectedReplicas()
      replicas.forEach((each, i) => {
        lines.push(`slave${i}:ip=${each.host},port=${each.port},state=online,offset=${each.offset},lag=0`)
      })
    } else {
      lines.push('role:slave', `master_host:${this.masterHost}`, `master_port:${this.port}`)
      lines.push(`master_link_status:${this.linkUp ? 'up' : 'down'}`)
      lines.push(`slave_repl_offset:${this.offset}`)
      if (!this.linkUp) {
        const seconds = Math.floor((this.clock.now - this.linkDownSince) / 1000)
        lines.push(`master_link_down_since_seconds:${Number.isNaN(seconds) ? -1 : seconds}`)
      }
      if (this.guard.active) {
        lines.push('master_lineage_guard:1', `master_lineage_guard_against:${this.guard.against}`)
      }
      lines.push(`slave_priority:${this.priority}`, 'replica_announced:1')
    }
    const { id, secondId, secondOffset } = this.image
    lines.push(`master_replid:${id}`, `master_replid2:${secondId}`, `second_repl_offset:${secondOffset}`)
    lines.push(`master_repl_offset:${this.offset}`)
    return `${lines.join('\r\n')}\r\n`
  }

  private connectedReplicas(): ServerModel[] {
    return this.peers().filter(each => each.alive && each.masterHost === this.host && each.linkUp)
  }

  /** All other servers; set by the cluster. */
  peers: () => ServerModel[] = () => []

  /**
   * Called ten times per second: a primary accepts writes, and a replica receives what its primary has, if
   * both run and can communicate.
   */
  private replicate(): void {
    this.clock.after(REPLICATION_MS, () => this.replicate())
    if (!this.alive || this.paused) return
    if (this.masterHost === null) this.takeWrites()
    else this.followPrimary(this.peers().find(each => each.host === this.masterHost))
  }

  private takeWrites(): void {
    const bytes = this.random.between(0, 100)
    if (bytes === 0 || !this.writing || !this.takesWrites) return
    this.image = { ...this.image, data: write(this.data), offset: this.offset + bytes }
    this.written = this.data
  }

  private followPrimary(primary: ServerModel | undefined): void {
    if (primary === undefined) return
    const { now } = this.clock
    const gone = !primary.alive || (this.linkUp && primary.runId !== this.linkedTo)
    if (gone && this.linkUp) this.loseLink()
    const starting = !primary.alive || now < primary.loadingUntil
    const reachable = !primary.paused && this.mayTalkTo(primary)
    if (starting && reachable) this.guard.starting()
    if (reachable && !starting && now >= this.loadingUntil) {
      if (this.linkUp) this.takeStream(primary)
      else if (now >= this.askAgainAt) this.connect(primary)
    } else if (this.linkUp && now - this.lastContact > 1000) this.loseLink()
  }

  private mayTalkTo(primary: ServerModel): boolean {
    return !this.network.isCut(this.host, primary.host) && !this.network.isCut(primary.host, this.host)
  }

  private loseLink(): void {
    this.linkUp = false
    this.linkDownSince = this.clock.now
    this.guard.lost(this.lastContact + 1)
  }

  private takeStream(primary: ServerModel): void {
    this.lastContact = this.clock.now
    this.image = { ...primary.image }
  }

  private connect(primary: ServerModel): void {
    const address = `${primary.host} ${primary.port}`
    // A replica without a link cannot send what it does not have, so a chain waits for its first server.
    if (primary.masterHost !== null && !primary.linkUp) return
    if (!mayContinue(primary.image, this.image) && this.guard.objects(address, primary.lineage())) {
      this.askAgainAt = this.clock.now + GUARDED_MS
      return
    }
    this.takeStream(primary)
    this.linkUp = true
    this.linkedTo = primary.runId
    this.guard.continued(address)
  }
}
