/** Cluster mode as a part of a node. */

import { trim } from '../../../shared/bytes/ascii.ts'
import { copyOf } from '../../../shared/bytes/text.ts'
import { isLoopback } from '../../../shared/client/local.ts'
import { isDiskFull } from '../../../shared/disk/attempt.ts'
import { BeyondRepair, HOW_TO_EDIT } from '../../../shared/disk/checked-text.ts'
import { FileError } from '../../../shared/ports/files.ts'
import type { Accepted } from '../../../shared/ports/network.ts'
import type { Publication } from '../../cluster/bus/packet.ts'
import { Cluster } from '../../cluster/cluster.ts'
import { nodesFile } from '../../cluster/core/describe.ts'
import type { Standing } from '../../cluster/core/options.ts'
import type { GossipNode } from '../../cluster/core/state.ts'
import { TICK_MS } from '../../cluster/core/step.ts'
import { BusMessages } from '../../cluster/messages/bus-messages.ts'
import type { SlotMigrations } from '../../cluster/migration/slot-migrations.ts'
import {
  CorruptNodesFile,
  formatNodesFile,
  type NodesFile,
  parseNodesFile,
} from '../../cluster/nodes-file.ts'
import { ProxyViews } from '../../cluster/routing/proxy-views.ts'
import type { SlotRouter } from '../../cluster/routing/router.ts'
import type { EndpointType } from '../../cluster/topology.ts'
import type { ClusterWorld } from '../../cluster/world.ts'
import type { Deployment } from '../../deployment/deployment.ts'
import type { Server } from '../../engine/server.ts'
import type { Quorum } from '../../quorum/quorum.ts'
import type { ShutdownStep } from '../../scheduler/shutdown-step.ts'
import type { Task } from '../../scheduler/task.ts'
import type { Turns } from '../../scheduler/turns.ts'
import type { HandOver } from '../disk-relief.ts'
import type { BusPort, NodePorts } from '../ports.ts'
import { askCallers, CACHE_CALLED_MS, CALLED_MS } from './ask-callers.ts'
import { BUS_PROTECTION, busPasswords, hasTlsOrSecret, unmetProtection } from './bus-passwords.ts'
import { firstNodesFile, keepRecorded } from './cache-shards.ts'
import { ClusterConfigFile } from './config-file.ts'
import { hideMovingSlots } from './hidden-slots.ts'
import { ANNOUNCED_TEXTS, busPortOf, invalidAnnouncement, optionsOf, standingIn } from './options.ts'
import { Role } from './role.ts'
import { ShardQuorum } from './shard-quorum.ts'
import { handOverInCluster, leaveCluster } from './shutdown.ts'
import { createSlotMigrations, type SlotMigrationParts } from './slot-migrations.ts'

const START_BLANK =
  'No other node has told this one who it is: start it again while they run. Or, if another node of the ' +
  "shard has the data, move this node's files away, start it, and run 'holdfast cluster fix'."

export class ClusterMode implements BusPort {
  readonly cluster: Cluster
  readonly migrations: SlotMigrations
  readonly proxyViews: ProxyViews
  readonly port: number
  readonly shutdownStep: ShutdownStep
  readonly handOver: HandOver
  private readonly server: Server
  private readonly turns: Turns
  private readonly ports: NodePorts
  private readonly role: Role
  private readonly router: SlotRouter
  private readonly shard: ShardQuorum
  private readonly messages: BusMessages
  private readonly deployment: Deployment
  private readonly standing: () => Standing
  private readonly file: ClusterConfigFile
  /** What the start has found in it. */
  private found: string | BeyondRepair = ''
  /** The save at the start has failed. */
  private isUnsaved = false

  constructor(
    parts: SlotMigrationParts & {
      readonly quorum: Quorum
      readonly deployment: Deployment
      isReadyToLead(): boolean
    },
    router: SlotRouter,
    ports: NodePorts,
  ) {
    const { engine, replication, turns } = parts
    const { server } = engine
    const { store } = server
    this.server = server
    this.turns = turns
    this.ports = ports
    this.router = router
    this.deployment = parts.deployment
    // The record does not know the new ID of a cache's node that has left its sync set.
    this.standing = () =>
      parts.deployment.cache !== null && parts.quorum.state === 'pending'
        ? 'voter'
        : standingIn(parts.deployment.record, parts.quorum.memberId)
    this.port = busPortOf(store)
    this.file = new ClusterConfigFile(server, ports.files)
    this.shard = new ShardQuorum(engine, parts.quorum, turns)
    this.role = new Role(engine, replication, turns, this.shard)
    const cluster = new Cluster(optionsOf(store, this.port), this.world())
    this.cluster = cluster
    this.shard.cluster = cluster
    this.role.cluster = cluster
    this.role.isReadyToLead = parts.isReadyToLead
    this.migrations = createSlotMigrations(parts, cluster, this.shard)
    this.role.migrations = this.migrations
    const { openSlots } = router
    openSlots.syncSet = this.shard
    openSlots.mayLog = () => server.authority.may('append') && this.shard.mayTakeEpoch()
    this.shard.onLossAccepted = () => openSlots.lossAccepted()
    this.role.arrivingSlots = () => openSlots.arriving
    parts.cron.listeners.push(() => openSlots.prune())
    hideMovingSlots(server, cluster.topology, replication)
    this.proxyViews = new ProxyViews(server, cluster, () => parts.deployment.id)
    this.messages = new BusMessages(engine, cluster, router.stats, this.proxyViews.audience)
    server.clusterMessages = this.messages
    this.role.crossing = () => this.messages.crossing()
    parts.cron.listeners.push(() => this.messages.cron())
    this.handOver = handOverInCluster(cluster, replication, turns)
    const leave = leaveCluster(cluster, replication, turns)
    this.shutdownStep = (options, abandoned) => {
      turns.outsideScript(() => this.migrations.cancel('The server is shutting down'))
      return leave(options, abandoned)
    }
    if (store.bool('cache-mode')) {
      const review = keepRecorded(store, parts.deployment, cluster.state)
      parts.cron.listeners.push(() => server.busy === null && !server.loading && review())
    }
    server.onResetStats.push(() => cluster.bus.resetStats())
  }

  /**
   * Reads nodes.conf and, unless that leaves the cluster `isLost`, begins to talk to the other nodes. Returns
   * null, or the reason to exit.
   */
  open(): string | null {
    const { cluster, file, server } = this
    const { store } = server
    const base = store.bool('tls-cluster') ? 'tls-port' : 'port'
    if (store.number(base) === 0) {
      return `Cluster mode with tls-cluster ${store.text('tls-cluster')} needs a ${base} other than 0.`
    }
    if (this.port > 65535) {
      return `The cluster bus port would be ${this.port}. Choose a lower ${base}, or set cluster-port.`
    }
    const invalid = invalidAnnouncement(store)
    if (invalid !== null) return `${invalid.name} ${invalid.reason}.`
    store.onPrepare(Object.keys(ANNOUNCED_TEXTS), () => invalidAnnouncement(store) ?? {})
    const unmet = unmetProtection(server)
    if (unmet !== null) return `${unmet.reason}.`
    store.onPrepare(BUS_PROTECTION, () => unmetProtection(server) ?? {})
    try {
      const lock = file.lock()
      if (lock === 'taken') return `The cluster config file ${file.path} is in use by another node.`
      if (lock === 'unsupported')
        server.logger.warning(`${file.path} cannot be locked against a second node.`)
      this.found = file.read()
      cluster.isLost = this.found instanceof BeyondRepair || file.isDoubtful(this.found) || this.isBlankCache
    } catch (error) {
      if (!(error instanceof FileError)) throw error
      return `Cannot open the cluster config file ${file.path}: ${error.message}`
    }
    return cluster.isLost ? null : this.load(null)
  }

  /** It takes the place of the node that had its address, where a store would wait for an operator. */
  private get isBlankCache(): boolean {
    return this.found === '' && this.server.store.bool('cache-mode')
  }

  /** The rest of `open` for a node that is lost, once its bus port is open. */
  *findItself(): Task<string | null> {
    const { cluster, file, found, server, turns } = this
    if (this.isBlankCache) {
      this.found = firstNodesFile(server.store, cluster.state.options)
      return this.load(yield* askCallers(cluster, turns, '', CACHE_CALLED_MS))
    }
    const what = found instanceof BeyondRepair ? found.message : `${file.path} is missing or incomplete.`
    server.logger.warning(`${what} Waiting up to ${CALLED_MS / 1000} s for nodes that know this one.`)
    const told = yield* askCallers(cluster, turns, file.remains(), CALLED_MS)
    if (told !== null) file.condemn()
    return this.load(told)
  }

  private load(told: NodesFile | null): string | null {
    const { cluster, file, found, server } = this
    const { state } = cluster
    const { store } = server
    if (told === null && found instanceof BeyondRepair)
      return `${found.message} ${START_BLANK} ${HOW_TO_EDIT}`
    try {
      const saved = told ?? parseNodesFile(String(found), state.options.tls)
      cluster.load(saved)
      const what = saved === null ? 'No cluster configuration found' : 'Node configuration loaded'
      server.logger.notice(`${what}, I'm ${state.myself.id}`)
    } catch (error) {
      if (!(error instanceof CorruptNodesFile)) throw error
      return `Unrecoverable error: corrupted cluster config file ${file.path}: ${error.message}`
    }
    const failure = file.saveNow(formatNodesFile(nodesFile(state), state.options.tls))
    // Its ID and votes are in the file that it has read, so it can go on as when a later save fails.
    this.isUnsaved = failure !== null && isDiskFull(failure) && told === null && trim(String(found)) !== ''
    if (failure !== null && !this.isUnsaved)
      return `Cannot save the cluster config file ${file.path}: ${failure}`
    this.role.prepare()
    this.configure()
    store.onCommit(() => this.configure())
    server.metadata.listen('deployment', () => this.ports.timers.soon(() => this.followRecord()))
    this.ports.timers.every(TICK_MS, () => {
      this.followRecord()
      cluster.handle({ kind: server.debug.cronPaused ? 'review' : 'tick' })
    })
    return null
  }

  private configure(): void {
    const { cluster } = this
    const { store } = this.server
    cluster.topology.endpointType = store.text('cluster-preferred-endpoint-type') as EndpointType
    cluster.handle({ kind: 'configured', options: optionsOf(store, this.port, this.standing()) })
  }

  private followRecord(): void {
    if (this.standing() !== this.cluster.state.options.standing) this.configure()
  }

  /** When the data is loaded, in a turn. */
  start(): void {
    // The slots of a member are not known before it is established as the leader.
    if (!this.shard.governs) {
      this.migrations.recover()
      this.cluster.request('accountForKeys', true)
    }
    this.role.start()
    if (this.isUnsaved) this.cluster.request('save')
    this.cluster.handle({ kind: 'review' })
  }

  accept(socket: Accepted): void {
    const refusal = this.refusal(socket)
    if (refusal === null) return this.cluster.accept(socket)
    this.cluster.bus.warn(`Refusing a cluster bus link from ${socket.addr}: ${refusal}.`)
    socket.destroy()
  }

  /** Departs from Redis: protected mode covers the bus, where a stranger could make this node its replica. */
  private refusal({ fd, remoteHost }: Accepted): string | null {
    const { store, host } = this.server
    if (this.ports.network.descriptors.scarce(fd)) return 'too many open files'
    const isOpen = !store.bool('protected-mode') || !host.users.default.noPassword
    if (isOpen || hasTlsOrSecret(this.server) || isLoopback(remoteHost ?? '')) return null
    return 'protected mode is enabled, and there is neither a password nor a cluster-secret'
  }

  private world(): ClusterWorld {
    const { server, turns, role, shard } = this
    const { store, settings } = server
    const { timers, random, log, network } = this.ports
    let sendLimit = store.number('cluster-link-sendbuf-limit')
    store.onCommit(() => (sendLimit = store.number('cluster-link-sendbuf-limit')))
    return {
      topology: this.router.topology,
      facts: role,
      timers,
      random,
      log,
      now: () => turns.nowMs(),
      passwords: busPasswords(server),
      secret: () => store.text('cluster-secret'),
      sendLimit: () => sendLimit,
      publicationMax: () => 2 * settings.protoMaxBulkLen,
      dial: (host, port, events) =>
        network.dial({ host, port, source: store.path('bind-source-addr'), tls: 'tls-cluster' }, events),
      save: (text, done) =>
        this.file.save(text, failure => {
          // Commands may be waiting for it.
          turns.begin()
          done(failure)
        }),
      deliver: (publication, sender) => this.deliver(publication, sender),
      missed: ageMs => turns.outsideScript(() => this.messages.missed(ageMs)),
      drop(slots) {
        shard.lose(slots)
        role.lose(slots)
      },
      nominate: () => shard.nominate(),
      leaveSyncSet: () => {
        this.deployment.leave()
        return shard.leave()
      },
      stepped() {
        shard.stepped()
        role.check()
      },
    }
  }

  private deliver(publication: Publication, sender: GossipNode): void {
    const { type, channel, message, purpose } = publication
    const { inbox, outbox } = this.messages
    if (purpose === 'receipt') return outbox.hearReceipt(channel)
    const { pubsub, busy } = this.server
    const kept = (bytes: Uint8Array): Uint8Array => (busy === null ? bytes : copyOf(bytes, 0, bytes.length))
    const [name, text] = [kept(channel), kept(message)]
    if (purpose === 'batch')
      return this.turns.outsideScript(() => inbox.hearBatch({ channel: name, message: text }, sender))
    const kind = this.messages.hear(publication, sender)
    this.turns.outsideScript(() => {
      if (type === 'publish') return void pubsub.publish(name, text, kind)
      pubsub.spublish(name, text, kind)
      this.router.stats.published(name, text)
    })
  }
}
