/*
 * Quorum cores without servers. Each has a model of a log, a file and a stream; requests are lost and
 * overtake each other, and saves take long, fail, or are cut short by a crash.
 */
import type { Action, Event } from '../../../server/quorum/core/events.ts'
import { firstState } from '../../../server/quorum/core/member-state.ts'
import { Core, step } from '../../../server/quorum/core/step.ts'
import { governs, replaces } from '../../../server/quorum/sync-set.ts'
import { VirtualClock } from '../world/clock.ts'
import { SeededRandom } from '../world/random.ts'

const LEASE_MS = 200
const TICK_MS = LEASE_MS / 8

function demand(holds: boolean, rule: string): void {
  if (!holds) throw new Error(`broken: ${rule}`)
}

function beginsWith(log: number[], prefix: number[]): boolean {
  return prefix.every((entry, i) => log[i] === entry)
}

/** One process of a server. An entry of the log is a unique number, and takes one offset. */
class Process {
  alive = true
  history
  entries: number[]
  /** Stands for the connection to our primary while that is up. */
  connection: number | null = null
  primary: Server | null
  readonly aof = { written: -1, synced: -1 }
  readonly commit = { offset: -1, recentOffset: -1, target: -1, stalledMs: 0, waiting: 0 }
  readonly askers = new Map()
  readonly events: Event[] = []
  readonly core: Core
  readonly server: Server
  readonly world: Cores

  constructor(server: Server, world: Cores) {
    this.server = server
    this.world = world
    this.entries = server.entries.slice()
    this.primary = server.replicaof
    this.history = {
      id: world.random.hex(40),
      known: this.primary === null,
    }
    this.core = new Core(this.facts(), server.state, world.random)
    this.handle({ type: 'loaded', state: server.state })
    this.handle({ type: 'started', bootId: '', isSnapshot: false, isWhole: true })
    this.after(world.random.below(TICK_MS), this.tick)
  }

  private facts() {
    const { connection, entries, history, primary, server, world } = this
    const followers = world.servers.filter(each => each.process?.primary === server)
    return {
      now: world.time.now,
      end: entries.length,
      complete: entries.length,
      replid: history.id,
      isKnown: history.known,
      branches: [{ id: history.id, end: entries.length }],
      secondId: '',
      secondEnd: -1,
      hasFile: true,
      hasBase: true,
      isFileSuspect: false,
      ...this.aof,
      commit: { ...this.commit },
      isReplica: primary !== null,
      isLoading: false,
      setting: {
        ownAddress: server.address,
        primary: primary?.address ?? { host: '', port: 0 },
        primaryConnection: connection,
        isLinkUp: connection !== null,
        isCopying: connection !== null,
        waitsForDisk: false,
        feeds: followers.map(({ address }) => ({ connection: address.port, received: 0, address })),
        voters: null,
        minServers: 3,
        isAnnounced: true,
        leaseMs: LEASE_MS,
        timeoutMs: 1000,
        entryBytes: 1,
        inCluster: false,
        isShardSettled: true,
      },
    }
  }

  after(ms: number, work: () => void): void {
    this.world.time.after(ms, () => this.alive && work())
  }

  handle(event: Event): void {
    const { events, world } = this
    if (events.push(event) > 1) return
    for (; events.length > 0; events.shift())
      for (const action of step(this.core, events[0], this.facts())) this.perform(action)
    world.checkLeases()
  }

  get leader() {
    return this.alive && this.core.leadership.leader ? this.core.at(this.facts()).leadership.leader : null
  }

  private readonly tick = (): void => {
    const { election } = this.core.leadership
    for (const type of ['retrySave', 'review', 'tick'] as const) this.handle({ type })
    if (election?.donor) this.handle({ type: 'decide', round: election })
    if (this.leader?.hasLease) this.entries.push(this.world.nextEntry++)
    if (this.world.random.chance(0.7)) this.sync()
    this.pull()
    this.after(TICK_MS, this.tick)
  }

  private sync(): void {
    const { core, server } = this
    server.entries = this.entries.slice()
    this.aof.synced = this.aof.written = this.entries.length
    this.handle({ type: 'settle' })
    this.handle({ type: 'progress' })
    const { term } = core.follower
    const offset = term === null ? -1 : core.durability.confirm(term)
    if (offset < 0 || this.connection === null) return
    demand(server.state.intact && server.state.dataEpoch === term.epoch, 'a data epoch is saved before use')
    const { epoch } = term
    const { level } = core.durability
    const { id } = server.state
    const feed = server.address.port
    const to = this.primary.process
    this.world.send(this, to, () =>
      to.handle({ type: 'confirmation', id, feed, epoch, offset, level, waiting: false }),
    )
  }

  /** Takes our primary's log as it is now, if that is still the stream to take when it arrives. */
  private pull(): void {
    const from = this.primary?.process
    if (from === undefined || !from.alive || !from.history.known) return
    const { core, history, primary } = this
    const { id } = from.history
    const entries = from.entries.slice()
    if (history.id !== id) this.connection = null
    this.world.send(from, this, () => {
      if (this.primary !== primary || (governs(core.ctx.state.set) && id !== core.expectedStream)) return
      if (history.id === id && entries.length < this.entries.length) return
      if (!beginsWith(entries, this.entries)) {
        this.handle({ type: 'dataReplaced' })
        this.aof.synced = this.aof.written = this.commit.offset = -1
      }
      Object.assign(history, { id, known: true })
      this.entries = entries
      this.connection ??= this.world.nextConnection++
    })
  }

  private perform(action: Action): void {
    const { server, world } = this
    switch (action.type) {
      case 'ask':
        return this.ask(action)
      case 'answer':
        return this.askers.get(action.connection)(action.answer)
      case 'save':
        return this.save(action.state)
      case 'next':
        return this.handle(action.event)
      case 'after':
        return this.after(action.ms, () => this.handle(action.event))
      case 'setReplicaof':
        server.replicaof = action.listed ? this.primary : null
        return
      case 'follow':
        return this.follow(world.servers[action.address.port])
      case 'cutStream':
        this.connection = null
        return
      case 'vouch':
        this.history.known = true
        return
      case 'promote':
        Object.assign(this.history, { id: world.random.hex(40), known: true })
        this.follow(null)
        return this.handle({ type: 'promoted', shard: undefined })
      case 'elected':
        return world.elected(this.core.leadership.leader.term.epoch, this.entries)
      case 'appendEntry':
        return void this.entries.push(world.nextEntry++)
      case 'commit':
        this.commit.offset = this.commit.recentOffset = action.offset
        return world.commit(this.core.ctx.state.epoch, this.entries.slice(0, action.offset))
    }
  }

  private follow(primary: Server | null): void {
    this.server.replicaof = this.primary = primary
    this.connection = null
    this.handle({ type: 'roleChanged' })
  }

  /** The file is replaced at some time before the save reports. */
  private save(state): void {
    const { random, trouble } = this.world
    const delayMs = () => (random.chance(trouble) ? random.below(2 * LEASE_MS) : random.below(10))
    const failure = random.chance(trouble / 4) ? 'EIO' : null
    this.after(delayMs(), () => {
      if (failure === null) this.server.state = state
      this.after(delayMs(), () => this.handle({ type: 'saved', failure }))
    })
  }

  private ask(ask): void {
    const { world } = this
    const { link, request } = ask
    const to = world.servers[link.address.port].process
    const connection = world.nextConnection++
    let isOver = false
    const end = answer => {
      if (isOver) return
      isOver = true
      const failure = answer === null ? 'no answer' : null
      this.handle(
        ask.purpose === 'lease'
          ? { type: 'receipt', ask, failure, receipt: answer }
          : { type: 'report', ask, failure, report: answer },
      )
    }
    this.after(LEASE_MS, () => end(null))
    to.askers.set(connection, answer => {
      const { epoch, set } = to.server.state
      if (answer.accepted && request.kind === 'request-vote')
        demand(epoch >= request.epoch, 'a promise is saved before it is given')
      else if (answer.accepted)
        demand(set?.id === request.set.id && !replaces(request.set, set), 'a set is saved before its receipt')
      world.send(to, this, () => end(answer))
    })
    world.send(this, to, () => {
      if (request.set !== null) to.handle({ type: 'bind', set: request.set, hasData: true })
      to.handle({ type: 'request', asked: { request, connection, seen: 'host' } })
    })
  }
}

/** What outlives a process. */
class Server {
  state
  entries: number[] = []
  replicaof: Server | null = null
  process: Process
  readonly address

  constructor(port: number) {
    this.address = { host: 'host', port }
    this.state = firstState(`server ${port}`, 'fsync')
  }
}

export class Cores {
  readonly time = new VirtualClock()
  readonly random: SeededRandom
  readonly servers: Server[]
  /** The chance that a message is lost or late, and that a save is slow. */
  trouble = 0
  nextEntry = 0
  nextConnection = 0
  committed: number[] = []
  /** Each epoch that has had a leader, with the offset that it has committed. */
  readonly epochs = new Map<number, number>()
  private readonly cutOff = new Set<Server>()

  constructor(seed: number) {
    this.random = new SeededRandom(seed)
    this.servers = Array.from({ length: this.random.between(3, 5) }, (_, port) => new Server(port))
    for (const server of this.servers.slice(1)) server.replicaof = this.servers[0]
    for (const server of this.servers) server.process = new Process(server, this)
    const members = this.servers.map(({ address, state }) => ({ ...address, id: state.id }))
    this.servers[0].process.handle({ type: 'found', last: null, members, shard: undefined })
    this.run(1000)
  }

  run(ms: number): void {
    this.time.runUntil(this.time.now + ms)
  }

  send(from: Process, to: Process, arrive: () => void): void {
    const { cutOff, random, trouble } = this
    if (cutOff.has(from.server) !== cutOff.has(to.server) || random.chance(trouble / 2)) return
    to.after(random.chance(trouble) ? random.below(LEASE_MS) : random.below(5), arrive)
  }

  /** One fault, or an order to stand for election. */
  disturb(): void {
    const { cutOff, random } = this
    const server = random.pick(this.servers)
    const kind = random.below(8)
    if (kind < 3) this.nominate(server)
    else if (kind === 3) cutOff.add(server)
    else if (kind === 4) cutOff.clear()
    else if (kind === 5) this.trouble = random.pick([0, 0.1, 0.3])
    else if (server.process.alive) {
      server.process.alive = false
      this.time.after(random.pick([1, LEASE_MS, 12 * LEASE_MS]), () => {
        server.process = new Process(server, this)
      })
    }
  }

  nominate({ process }: Server): void {
    if (process.alive && governs(process.core.ctx.state.set)) process.handle({ type: 'stand', ordered: true })
  }

  heal(): void {
    this.trouble = 0
    this.cutOff.clear()
    this.run(13 * LEASE_MS)
  }

  get leaseHolders(): Server[] {
    return this.servers.filter(({ process }) => process?.leader?.hasLease)
  }

  checkLeases(): void {
    demand(this.leaseHolders.length <= 1, 'one server has the lease')
  }

  /** Late votes may elect a leader after one of a later epoch. It gets no lease, and commits nothing. */
  elected(epoch: number, entries: number[]): void {
    demand(!this.epochs.has(epoch), 'an epoch has one leader')
    const earlier = Math.max(0, ...[...this.epochs].map(([each, offset]) => (each < epoch ? offset : 0)))
    demand(beginsWith(entries, this.committed.slice(0, earlier)), 'a leader has all that is committed')
    this.epochs.set(epoch, 0)
  }

  commit(epoch: number, entries: number[]): void {
    this.epochs.set(epoch, entries.length)
    const [shorter, longer] = [entries, this.committed].sort((a, b) => a.length - b.length)
    demand(beginsWith(longer, shorter), 'what is committed stays')
    this.committed = longer
  }
}
