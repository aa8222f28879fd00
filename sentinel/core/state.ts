/*
 * Creates states, masters and instances, and resets instances. Every record is created in one place with all
 * its fields, so all records of a kind have the same shape.
 */
import { lowerCase } from '../../shared/bytes/ascii.ts'
import { skewOf, UNKNOWN_OFFSET } from '../../shared/health/clocks.ts'
import { type DeploymentMember, membersOf } from '../../shared/replication/deployment.ts'
import { unknownLineage } from '../../shared/replication/lineage.ts'
import type { Environment } from './environment.ts'
import { DEFAULT_PERIODS } from './periods.ts'
import { seedFrom } from './random.ts'
import { createSaving } from './saving-state.ts'
import type { Instance, InstanceKind, Link, Master, SentinelState } from './types.ts'

interface SentinelOptions {
  /** 40 hexadecimal digits; a `sentinel myid` directive replaces it. */
  readonly myid: string
  readonly port: number
  /** Any integer; the same seed and events give the same actions. */
  readonly seed: number
  readonly now: number
  readonly environment: Environment
}

/** The state of a sentinel that does not monitor any master yet. */
export function createState(options: SentinelOptions): SentinelState {
  return {
    environment: options.environment,
    myid: options.myid,
    port: options.port,
    currentEpoch: 0,
    announceIp: '',
    announcePort: 0,
    sentinelUser: '',
    sentinelPass: '',
    ownPassword: '',
    resolveHostnames: false,
    announceHostnames: false,
    denyScriptsReconfig: true,
    logLevel: 'notice',
    masters: new Map(),
    tilt: false,
    tiltSince: 0,
    tiltTotal: 0,
    lastTick: options.now,
    cautiousUntil: 0,
    crashAfterElection: false,
    crashAfterPromotion: false,
    periods: { ...DEFAULT_PERIODS },
    random: seedFrom(options.seed),
    nextLink: 1,
    nextRequest: 1,
    nextJob: 1,
    links: new Map(),
    requests: new Map(),
    scripts: [],
    warnedAt: new Map(),
    saving: createSaving(options.now),
    held: [],
  }
}

/** The password for other sentinels. As in Redis, those that share a requirepass need no sentinel-pass. */
export function peerPassword({ sentinelPass, ownPassword }: SentinelState): string | null {
  return sentinelPass || ownPassword || null
}

function createLink(now: number): Link {
  return { id: null, connected: false, since: now, retryAt: now, failures: 0, lastActivity: now }
}

/**
 * A peer of which nothing is known yet. Its times start now, so that a peer that never responds becomes SDOWN
 * in time.
 */
export function createInstance(
  kind: InstanceKind,
  name: string,
  host: string,
  port: number,
  now: number,
): Instance {
  return {
    kind,
    name,
    runId: '',
    host,
    port,
    machine: '',
    zone: '',
    command: createLink(now),
    pubsub: createLink(now),
    localAddress: '',
    pending: 0,
    actPingTime: now,
    lastPingTime: 0,
    lastPongTime: now,
    lastAvailTime: now,
    lastHelloSent: 0,
    refusedSince: 0,
    crash: null,
    shutdownAt: 0,
    slowUntil: 0,
    sdown: false,
    sdownSince: 0,
    scriptKillSent: false,
    info: '',
    infoRefresh: 0,
    lastInfoSent: 0,
    infoPending: false,
    changedAt: 0,
    roleReported: kind === 'slave' ? 'slave' : 'master',
    roleReportedTime: now,
    replicaRunId: '',
    masterHost: '',
    masterPort: 0,
    masterLinkUp: false,
    masterLinkDownMs: 0,
    masterLinkSeenAt: 0,
    confChangeTime: now,
    priority: 100,
    replOffset: 0,
    replicaAnnounced: true,
    holdsKeys: false,
    loading: false,
    lineage: unknownLineage(),
    guards: false,
    guardsAgainst: '',
    quorum: null,
    memberId: '',
    deployment: null,
    site: null,
    isRemote: false,
    failedPromotions: 0,
    diskPeakMs: 0,
    unready: false,
    clock: UNKNOWN_OFFSET,
    reconf: 'none',
    reconfSentTime: 0,
    lastRepairTime: 0,
    demotedAt: 0,
    rebootSince: 0,
    lastHelloReceived: now,
    helloEpoch: 0,
    helloConfigEpoch: 0,
    helloMasterHost: '',
    helloMasterPort: 0,
    helloOfStranger: false,
    masterDown: false,
    lastDownReply: 0,
    lastAskSent: 0,
    askPending: false,
    voteAskedEpoch: 0,
    voteRepliedEpoch: 0,
    votedLeader: '?',
    votedEpoch: 0,
  }
}

/** Whether a server's last INFO came over the present connection, and so from the process that runs now. */
export function hasCurrentInfo({ command, infoRefresh }: Instance): boolean {
  return command.connected && infoRefresh !== 0 && infoRefresh >= command.since
}

/** Forgets the health and role of a peer, as if it had just been discovered; keeps its links. */
export function resetInstance(inst: Instance, kind: InstanceKind, name: string, now: number): void {
  inst.kind = kind
  inst.name = name
  inst.actPingTime = inst.command.connected ? 0 : now
  inst.lastPongTime = now
  inst.lastAvailTime = now
  inst.refusedSince = 0
  // A primary that was replaced after its crash is still expected back.
  if (kind === 'master') inst.crash = null
  inst.sdown = false
  inst.sdownSince = 0
  inst.scriptKillSent = false
  inst.roleReported = kind === 'slave' ? 'slave' : 'master'
  inst.roleReportedTime = now
  inst.replicaRunId = ''
  inst.guards = false
  if (inst.quorum !== null) inst.quorum.unledSince = 0
  inst.confChangeTime = now
  inst.reconf = 'none'
  inst.rebootSince = 0
  inst.demotedAt = 0
  inst.lastRepairTime = 0
  inst.lastHelloSent = 0
}

function createMaster(
  state: SentinelState,
  name: string,
  host: string,
  port: number,
  quorum: number,
  now: number,
): Master {
  return {
    name,
    quorum,
    downAfter: state.periods.defaultDownAfter,
    refusedAfter: 0,
    fastDetection: true,
    failoverTimeout: state.periods.defaultFailoverTimeout,
    parallelSyncs: 1,
    masterRebootDownAfterPeriod: 0,
    rebootGuard: true,
    notificationScript: null,
    clientReconfigScript: null,
    authUser: null,
    authPass: null,
    renamedCommands: new Map(),
    primary: createInstance('master', name, host, port, now),
    replicas: new Map(),
    sentinels: new Map(),
    nonce: '',
    nonceSince: 0,
    overheard: new Set(),
    unproven: '',
    unprovenSince: 0,
    deploymentId: '',
    record: null,
    recordAppliedAt: 0,
    recordOfferedAt: 0,
    isUnlisted: false,
    saidUnlisted: false,
    strangers: new Map(),
    proxies: new Map(),
    replacedProxies: new Map(),
    site: null,
    lastNamed: null,
    configEpoch: 0,
    configIsOurs: false,
    odown: false,
    odownSince: 0,
    rebootBehindSince: 0,
    rebootSeenAt: 0,
    formerLineages: [],
    leader: '',
    leaderEpoch: 0,
    failoverState: 'none',
    failoverEpoch: 0,
    failoverForced: false,
    handover: 'no',
    successor: null,
    failoverStartTime: 0,
    failoverStateTime: 0,
    failoverNotBefore: 0,
    failoverScheduledAt: 0,
    failoverAttempts: 0,
    intendedEpoch: 0,
    foreignVoteSince: 0,
    promoted: null,
    primaryPaused: false,
    resetAsked: false,
  }
}

/** Returns the new master, or Redis's reason why it cannot be added. */
export function addMaster(
  state: SentinelState,
  name: string,
  host: string,
  port: number,
  quorum: number,
  now: number,
): Master | string {
  if (quorum <= 0) return 'Quorum must be 1 or greater.'
  if (port < 0 || port > 65_535) return 'Invalid port number.'
  if (state.masters.has(name)) return 'Duplicate master name.'
  const master = createMaster(state, name, host, port, quorum, now)
  state.masters.set(name, master)
  return master
}

/** An address as a single string, for example in a replica's name: "ip:port" ("[v6]:port"). */
export function addressKey(host: string, port: number): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`
}

/** Compares host names without regard to case, and by their IP addresses. */
export function sameAddress(
  { environment }: SentinelState,
  hostA: string,
  portA: number,
  hostB: string,
  portB: number,
): boolean {
  if (portA !== portB) return false
  if (hostA === hostB || lowerCase(hostA) === lowerCase(hostB)) return true
  return environment.addressOf(hostA) === environment.addressOf(hostB)
}

/** The form in which a host is announced to others: an IP address, unless announce-hostnames is set. */
export function announced(state: SentinelState, host: string): string {
  return state.announceHostnames || !state.resolveHostnames ? host : state.environment.addressOf(host)
}

/** The name of an instance: for replicas their address as announced. */
export function nameOf(state: SentinelState, { kind, name, host, port }: Instance): string {
  return kind === 'slave' ? addressKey(announced(state, host), port) : name
}

/** The replica at an address, by any of its names. */
export function findReplica(
  state: SentinelState,
  master: Master,
  host: string,
  port: number,
): Instance | undefined {
  const found = master.replicas.get(addressKey(host, port))
  if (found !== undefined) return found
  for (const replica of master.replicas.values()) {
    if (sameAddress(state, replica.host, replica.port, host, port)) return replica
  }
  return undefined
}

/**
 * The address to which clients should write: that of the promoted replica once our failover has reached that
 * point.
 */
export function currentAddress(master: Master): Instance {
  return master.failoverState === 'reconf_slaves' && master.promoted !== null
    ? master.promoted
    : master.primary
}

export function serversOf({ primary, replicas }: Master): Instance[] {
  return [primary, ...replicas.values()]
}

/** All peers of a master, in a fixed order: primary, replicas, sentinels. */
export function* allInstances(master: Master): Generator<Instance> {
  yield master.primary
  yield* master.replicas.values()
  yield* master.sentinels.values()
}

/** The record's members of one kind. */
export function listed({ record }: Master, kind: DeploymentMember['kind']): DeploymentMember[] {
  return record === null ? [] : membersOf(record, kind)
}

/** How many sentinels count: the listed ones, or else we and all that we know. */
export function sentinelCount(master: Master): number {
  return listed(master, 'sentinel').length || master.sentinels.size + 1
}

export function majorityOf(size: number): number {
  return Math.floor(size / 2) + 1
}

/**
 * The least number of sentinels that can elect a leader: a majority of all known ones, and at least the
 * quorum.
 */
export function votesNeeded(master: Master): number {
  return Math.max(majorityOf(sentinelCount(master)), master.quorum)
}

/** The seconds by which a server's clock is ahead of the primary's last known one; 0 if they agree. */
export function clockSkew({ primary }: Master, server: Instance): number {
  return skewOf(server.clock, primary.clock)
}
