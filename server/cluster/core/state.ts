/**
 * The state of the cluster's core, and the actions that it asks for. Times are monotonic ms; the wall clock
 * decides nothing.
 */

import type { Log } from '../../../shared/ports/log.ts'
import type { Random } from '../../../shared/ports/random.ts'
import { type Header, HoldfastFlag, type Packet } from '../bus/packet.ts'
import { ClusterNode, NodeFlag } from '../cluster-node.ts'
import type { NodesFile } from '../nodes-file.ts'
import type { Topology } from '../topology.ts'
import { ClockSkew } from './clock-skew.ts'
import type { Options } from './options.ts'
import { SlotRegister } from './ownership/slot-register.ts'

export const NEVER: number = Number.NEGATIVE_INFINITY
/** The time that a candidate has to win, and to tell us. */
const CHALLENGE_MS = 2000

export type Place = Pick<ClusterNode, 'ip' | 'tcpPort' | 'tlsPort' | 'busPort'>

/** A node of the cluster, with the state that the bus keeps about it: links, pings and failure reports. */
export class GossipNode extends ClusterNode {
  declare primary: GossipNode | null
  declare replicas: readonly GossipNode[]
  createdAt = NEVER
  /** We have sent it MEET, and it has not shown that it knows us: when to send that again. */
  meetAgainAt: number | null = null
  /** Our connection to it, and its connection to us. */
  outbound: Link | null = null
  inbound: Link | null = null
  /** Since when it owes us a PONG; null if it does not. */
  pingSent: number | null = null
  pongReceived = NEVER
  dataReceived = NEVER
  /** When it has last said that it works on a long command. */
  busyAt = NEVER
  /** It has answered a PING that we sent at this time, or later; see `lease.ts`. */
  leasedAt = NEVER
  /** The header of its last heartbeat that we believed; null before the first. */
  claim: Header | null = null
  /** `Saving.latest` when that claim was last found to agree with the table. */
  agreedAt = -1
  /** The last term in which it has led a shard, and that shard; -1 and '' if we know of none. */
  term = -1n
  termShard = ''
  /** That of its last header; null before the first. */
  digest: number | null = null
  offset = 0
  /** Whether it knows the extensions of Redis 7.2. Redis 7.0 logs a warning for each. */
  readsExtensions = false
  /** We know it only from gossip, which lacks the host name by which clients may have to reach it. */
  isHearsay = false
  /** Whether `shardId` comes from the node itself. */
  hasToldShard = false
  /** How often a lost link is dialled again without waiting for the next tick. */
  eagerDials = 0
  /** When it was last dialled by its host name. */
  resolvedAt = NEVER
  /** Its address has refused our last connection, or another node has answered there. */
  isGone = false
  /** When it first answered after `isGone`. */
  returnedAt = NEVER
  /** Where it was until another node answered there. */
  displacedFrom: Place | null = null
  failedAt = NEVER
  /** The primaries that say that it is down, and when they last did. */
  readonly reports = new Map<GossipNode, number>()
  /** The last of its replicas that we voted for. */
  vote: { readonly replica: GossipNode; readonly at: number } | null = null
  /** Since when it has had slots and no working replica. */
  orphanedAt: number | null = null

  /** Whether it votes: in elections, and on failures. */
  get isVoter(): boolean {
    return this.isPrimary && this.slotCount > 0
  }

  get isFailing(): boolean {
    return this.has(NodeFlag.pfail | NodeFlag.fail)
  }

  /** Whether it has said that it is a member of a sync set. */
  get hasSyncSet(): boolean {
    return ((this.claim?.holdfastFlags ?? 0) & HoldfastFlag.member) !== 0
  }

  /** What it has said with `HoldfastFlag.unready`. */
  get isUnready(): boolean {
    return ((this.claim?.holdfastFlags ?? 0) & HoldfastFlag.unready) !== 0
  }

  /** It leads its present shard in that term. */
  setTerm(term: bigint): void {
    this.term = term
    this.termShard = term < 0n ? '' : this.shardId
  }

  /** For the log. */
  get title(): string {
    return `${this.id} (${this.humanName})`
  }
}

/** One connection of the bus. */
export class Link {
  readonly isInbound: boolean
  readonly createdAt: number
  /** Null while an inbound link has brought nothing from a node that we know. */
  node: GossipNode | null
  isOpen: boolean
  /** The IP addresses of its ends, once it is open. */
  peerIp = ''
  localIp = ''
  /** Inbound: the ID in its last header, for the packets that have none. */
  senderId = ''
  /** That of its last header. */
  digest = 0
  /** Outbound: it was dialled by the node's host name. */
  isByName = false
  /** Outbound: the node has answered on it, so it leads to the right one. */
  isAnswered = false
  /** The node's other link has brought a newer claim than this one has so far. */
  lags = false
  /** The number of PINGs on it. */
  pings = 0
  /** Outbound: when we last sent a PING while none was unanswered. */
  askedAt = NEVER
  /** Outbound: `Crossing.ledIn` at our last heartbeat on it; null before the first. */
  toldIn: string | null = null
  lastPacketAt: number

  constructor(node: GossipNode | null, now: number) {
    this.isInbound = node === null
    this.isOpen = this.isInbound
    this.node = node
    this.createdAt = now
    this.lastPacketAt = now
  }
}

export type Action =
  | { readonly kind: 'dial'; readonly link: Link; readonly host: string; readonly port: number }
  | { readonly kind: 'send'; readonly link: Link; readonly packet: Packet }
  | { readonly kind: 'close'; readonly link: Link }
  /** To be answered by the event `saved`. */
  | { readonly kind: 'save'; readonly file: NodesFile }
  /** We have left our shard, and with it its sync set and its record. */
  | { readonly kind: 'leave' }
  /** The request of this step is not carried out. */
  | { readonly kind: 'refuse'; readonly error: string }
  /** A message of another shard, of this age or older, may not have reached us. */
  | { readonly kind: 'missed'; readonly ageMs: number }
  /** We are to stand for election in our sync set. */
  | { readonly kind: 'nominate' }
  /** Our shard has lost these slots: their keys are to be deleted, by a replica once it is promoted. */
  | { readonly kind: 'drop'; readonly slots: readonly number[] }

/** What the core asks of quorum writes. */
export interface SyncSetFacts {
  /** Whether we are a member of a sync set. Then our role and our shard are not the core's to change. */
  readonly governs: boolean
  /** Whether we are a member, or wait to become one. Then only an operator moves us to another shard. */
  readonly keepsShard: boolean
  /** Whether every later leader will know our slots as they are; true without a sync set. */
  readonly isInCharge: boolean
  /** Whether we are a member that neither serves as the leader nor follows one. */
  readonly isLeaderless: boolean
  /** Of our sync set; 0 without one. An accepted loss raises it. */
  readonly generation: number
  /** A new epoch covers all our slots, so a member that may have been replaced must not take one. */
  mayTakeEpoch(): boolean
  /** Whether an election there is under way, or has a winner that is not our primary yet. */
  isChangingLeader(): boolean
  /** Whether no reply waits for a write to be committed. */
  isCommitted(): boolean
}

/** What the core asks of the server. */
export interface Facts {
  readonly syncSet: SyncSetFacts
  readonly migrations: MigrationFacts
  wallMs(): number
  /** Our replication offset; 0 on a replica that has nothing of its shard. */
  offset(): number
  /** Whether the data is loaded, so that a primary could serve it. */
  isLoaded(): boolean
  /** Whether writes are paused for a manual failover. */
  isPaused(): boolean
  /** Whether we have the data of our present primary, and its stream is connected. */
  isLinked(): boolean
  /** The time since the last byte of a primary's stream; infinite if there has been none. */
  dataAge(): number
  /** Why this replica must not be promoted now, or null. */
  unfitness(): string | null
  /** Whether this replica could confirm writes and answer queries as soon as it is promoted. */
  isReadyToLead(): boolean
  /** Whether our primary has restarted without data that we have. */
  primaryLostData(): boolean
  keys(): number
  keysInSlot(slot: number): number
  /** The importing slots of which MIGRATE has brought keys to our sync set, in ascending order. */
  arrivingSlots(): number[]
  crossing(): Crossing
}

/** The last message that our shard had for the subscribers at another (`messages/bus-messages.ts`). */
export interface Crossing {
  /** Infinite if there has been none. */
  readonly ageMs: number
  /** That of the last one before we began to lead. */
  readonly inheritedAgeMs: number
  /**
   * The history in which we lead our shard, or ''. Only a leader tells, because a node that has restarted
   * takes the messages in its file for new.
   */
  readonly ledIn: string
}

/** The atomic slot migrations that neither end can call off alone. */
export interface MigrationFacts {
  /** Whether this primary has looked for the records of its predecessor. */
  readonly isRecovered: boolean
  /** See `HoldfastFlag.offering`. */
  readonly isOffering: boolean
  /** We have accepted slots, and have not ended their migration. */
  readonly isTaking: boolean
}

export interface Election {
  /** The earliest time to ask for votes, apart from the wait for better replicas. */
  readonly dueAt: number
  readonly attempt: number
  /** Null until we have asked. */
  round: { readonly epoch: bigint; readonly askedAt: number; readonly votes: Set<GossipNode> } | null
}

/** A manual failover, on the primary or on the replica. */
type ManualFailover =
  | { readonly replica: GossipNode; readonly link: Link | null; readonly endsAt: number; toldAt: number }
  | { readonly replica: null; readonly endsAt: number; primaryOffset: number | null; mayStart: boolean }

/** Each change that belongs in nodes.conf has a number; see `saving.ts`. */
class Saving {
  latest = 0
  /** The change up to which the save under way goes; null if there is none. */
  writing: number | null = null
  /** When that save began, and how long the last one took. */
  beganAt = 0
  tookMs = 0
  /** The change up to which a save has ended, well or not. */
  settled = 0
  /** The last change that has made us claim more. */
  claimed = 0
  /** When to try again after a failure; null while the disk works. */
  retryAt: number | null = null
  /** Packets that wait for the save of a change. */
  held: { readonly change: number; readonly link: Link; readonly packet: Packet }[] = []
}

export interface Surroundings {
  /** An empty one, which the core takes over. */
  readonly topology: Topology
  readonly facts: Facts
  readonly random: Random
  readonly log: Log
}

export class ClusterState {
  readonly facts: Facts
  readonly random: Random
  readonly log: Log
  readonly myself: GossipNode
  readonly topology: Topology<GossipNode>
  /** By ID, with ourselves. */
  readonly members = new Map<string, GossipNode>()
  readonly links = new Set<Link>()
  /** The IDs of forgotten nodes, and until when gossip must not bring them back. */
  readonly banned = new Map<string, number>()
  /** Whether the registers decide who owns a slot, and not Redis's rule; see `ownership/rules.ts`. */
  usesRegisters = true
  readonly register = new SlotRegister()
  /** Under Redis's rule: slots whose owner no longer claims them. Any claim on them wins. */
  readonly unclaimed = new Set<number>()
  readonly saving = new Saving()
  options: Options
  now: number
  actions: Action[] = []
  currentEpoch = 0n
  lastVoteEpoch = 0n
  election: Election | null = null
  manual: ManualFailover | null = null
  /** See `HoldfastFlag.orphaned`. */
  isOrphaned = false
  /** See `HoldfastFlag.unready`; and when that was found out. */
  isUnready = false
  examinedAt = Number.NEGATIVE_INFINITY
  readonly clockSkew = new ClockSkew()
  /** We have moved to another shard, and do not have its data yet. */
  hasForeignData = false
  /** The last reason logged why we do not stand for election. */
  obstacle: string | null = null
  /** The last reason logged why the cluster is down. */
  outage: string | null = null
  /** Since when there is advice to give; see `advice.ts`. */
  stoppedAt: number | null = null
  /** A node that has taken us for a member, though we have never been in a cluster. */
  caller: Place | null = null
  /** See `strays.ts`: what we tell, what others have told by their IDs, and what the router has of that. */
  readonly strays = { own: '', told: new Map<string, string>(), applied: '' }
  /** The same for the slots of which a target has got keys. */
  readonly arriving = { own: '', told: new Map<string, string>() }
  /** By shard: the generation of our sync set when we last heard a leader there that had no strays. */
  readonly strayFreeIn = new Map<string, number>()
  /** Every node is to get a PONG at the end of this step. */
  hasNews = false
  /** After a restart, until we first serve: when the data was last seen to be loading. */
  startingAt: number | null = null
  /** When one of our replicas last asked for votes. */
  challengedAt = NEVER
  /** When we last reached no majority of the primaries. */
  minorityAt = NEVER
  /** Writes have to wait; see `lease.ts`. */
  lacksLease = false
  /** The change of nodes.conf by which we have last replaced a primary; see `saving.ts`. */
  promotion = 0
  /** Whether a peer has shown us our IP address since the start. */
  knowsOwnIp = false
  ticks = 0
  /** The topology and the change that `invariants.ts` has last looked at. */
  checked = { version: 0, change: 0 }
  /** The text and the digest of the registers, as of that change. */
  knownRegisters: { readonly at: number; readonly text: string; readonly digest: number } | null = null
  /** The slots in our last header, and what they were made from. */
  bitmap: { readonly of: GossipNode; readonly version: number; readonly slots: Uint8Array } | null = null

  constructor(id: string, options: Options, { topology, facts, random, log }: Surroundings, now: number) {
    this.facts = facts
    this.random = random
    this.log = log
    this.options = options
    this.now = now
    this.myself = new GossipNode(id, NodeFlag.myself | NodeFlag.primary)
    this.myself.shardId = random.hex(40)
    this.myself.setTerm(0n)
    this.members.set(id, this.myself)
    topology.myself = this.myself
    this.topology = topology as Topology<GossipNode>
  }

  /** The other nodes whose IDs we know. */
  peers(): GossipNode[] {
    const peers: GossipNode[] = []
    for (const node of this.members.values())
      if (!node.has(NodeFlag.myself | NodeFlag.handshake)) peers.push(node)
    return peers
  }

  voters(): GossipNode[] {
    const voters: GossipNode[] = []
    for (const node of this.members.values()) if (node.isVoter) voters.push(node)
    return voters
  }

  /** The smallest majority of the voters. */
  quorum(): number {
    return Math.floor(this.voters().length / 2) + 1
  }

  /**
   * Whether a replica of ours may be winning an election. An epoch that we took now without a vote could beat
   * it, and undo what it has served by then.
   */
  isChallenged(): boolean {
    return this.manual?.replica != null || this.now - this.challengedAt < CHALLENGE_MS
  }

  /** Whether every node that we have heard is Holdfast. */
  isAllOurs(): boolean {
    return this.peers().every(({ claim }) => claim?.holdfastFlags !== null)
  }
}
