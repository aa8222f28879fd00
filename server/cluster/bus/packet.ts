/**
 * The packets of the cluster bus, and where their fields lie on the wire. Numbers are big-endian.
 *
 * The format is that of Redis 7.2, with Valkey's light header for messages of pub/sub. Holdfast adds a mark,
 * a byte of flags and a digest, in a part of the header that the others leave empty, and extensions that they
 * do not get.
 */
import { SLOT_COUNT } from '../../../shared/bytes/key-slot.ts'

/** By their numbers on the wire, with the names that CLUSTER INFO has for them. */
export const PACKET_TYPES = [
  'ping',
  'pong',
  'meet',
  'fail',
  'publish',
  'auth-req',
  'auth-ack',
  'update',
  'mfstart',
  'module',
  'publishshard',
] as const
export type PacketType = (typeof PACKET_TYPES)[number]

export const MessageFlag = {
  /** The sender has paused its writes for a manual failover: its offset is final. */
  paused: 1,
  /** Asks for a vote although the primary has not failed. */
  forceAck: 2,
  /** The sender reads extensions. */
  extensions: 4,
} as const

/** What Valkey and Holdfast say of themselves in the header, beside the bits of `NodeFlag`. */
export const Capability = { extensions: 1 << 10, lightPublish: 1 << 11 } as const

export const HoldfastFlag = {
  /** It is a member of a sync set: only an election there makes a primary of its shard. */
  member: 128,
  /** A primary that is a member: its successor might have other slots than those of this header. */
  unrecorded: 64,
  /** In a heartbeat: it has a password, and proves that when it is asked (`guard.ts`). */
  guarded: 32,
  /** A replica knows that its primary has failed or lost its data: its offset is final. */
  orphaned: 1,
  /** A primary asks this replica to begin a manual failover. */
  takeOver: 2,
  /**
   * A primary has offered slots to another shard and awaits the outcome, or has not looked at its data yet.
   */
  offering: 4,
  /** A replica that could not serve at once, for example because it is building its indexes. */
  unready: 8,
  /** In a PONG: it has lost its nodes.conf, so the other fields mean nothing (`core/reminders.ts`). */
  lost: 16,
} as const

/** What a header says of the sender's registers (`core/ownership/registers.ts`). */
export const Digest = {
  /** It has none: it is Redis or Valkey. */
  none: 0,
  /** It does not use them, because it has heard such a node. */
  mixed: 1,
  /** It does not use them yet. */
  waiting: 2,
  /** From here on: a hash of their text. */
  least: 3,
  bytes: 6,
} as const

export interface Header {
  readonly sender: string
  readonly currentEpoch: bigint
  /** This and `slots` are those of its primary if the sender is a replica. */
  readonly configEpoch: bigint
  /** One bit per slot, the lowest first. */
  readonly slots: Uint8Array
  readonly offset: number
  readonly primary: string | null
  /** '' unless the sender announces one. */
  readonly ip: string
  /** The TLS port if the bus has TLS, else the plain one; and the other of the two. */
  readonly port: number
  readonly otherPort: number
  readonly busPort: number
  readonly flags: number
  readonly isDown: boolean
  readonly messageFlags: number
  /** Null if the sender is not Holdfast. */
  readonly holdfastFlags: number | null
  readonly digest: number
  /** The time at the sender. Redis and Valkey do not tell it. */
  readonly wallMs?: number | undefined
}

/** What the sender knows of a third node. */
export interface Gossip {
  readonly id: string
  /** Wall-clock seconds; 0 for none. */
  readonly pingSent: number
  readonly pongReceived: number
  readonly ip: string
  readonly port: number
  readonly otherPort: number
  readonly busPort: number
  readonly flags: number
}

/** A slot that is moving by MIGRATE, and the node at the other end. */
export interface OpenSlot {
  readonly slot: number
  readonly isImporting: boolean
  readonly node: string
}

export interface Extensions {
  hostname?: string
  humanName?: string
  forgotten?: { readonly id: string; readonly seconds: number }[]
  shardId?: string
  clientIpv4?: string
  clientIpv6?: string
  clientPort?: number
  clientTlsPort?: number
  /** Only from a primary to its replicas, if both are Holdfast. */
  openSlots?: OpenSlot[]
  /** Only to a node that has them too, with another digest. */
  registers?: string
  /** With the shard's ID, but not to Redis or Valkey; see `ClusterNode`. */
  backupSuffix?: string
  /** Only to a node that has said `HoldfastFlag.lost`. */
  reminder?: string
  /** These two only to Holdfast; see `core/strays.ts`. */
  strays?: string
  arriving?: string
  /** The age of a `Crossing`, in digits. A primary tells it to Holdfast, once for each link and history. */
  crossedMs?: string
}

export interface Heartbeat {
  readonly type: 'ping' | 'pong' | 'meet'
  readonly header: Header
  readonly gossip: readonly Gossip[]
  readonly extensions: Extensions
}

/**
 * By their numbers on the wire.
 * - `direct`: a proxy's client has sent it to the node at which the proxies' subscribers should be.
 * - `relayed`: the proxies' subscribers get it through an outbox (`messages/outbox.ts`).
 * - `batch`: no message, but entries of an outbox. The channel is the sender's wall clock.
 * - `receipt`: the answer to a batch. The channel is the name of its last entry.
 */
export const PURPOSES = ['plain', 'direct', 'relayed', 'batch', 'receipt'] as const

export interface Publication {
  readonly type: 'publish' | 'publishshard'
  /** Null: the light header. */
  readonly header: Header | null
  readonly purpose: (typeof PURPOSES)[number]
  /** It has a number in the log of the sender, which is the primary of its slot. */
  readonly isKept: boolean
  readonly channel: Uint8Array
  readonly message: Uint8Array
}

/** A claim on slots at second hand, for a node that has made an older one. */
interface Update {
  readonly type: 'update'
  readonly header: Header
  readonly node: string
  readonly configEpoch: bigint
  readonly slots: Uint8Array
}

export type Packet =
  | Heartbeat
  | Publication
  | Update
  | { readonly type: 'fail'; readonly header: Header; readonly node: string }
  | { readonly type: 'auth-req' | 'auth-ack' | 'mfstart'; readonly header: Header }

/** Far from overflow, however often it is incremented. */
export const EPOCH_MAX: bigint = 2n ** 63n - 1n
export const SIGNATURE = 'RCmb'
/** Begins the messages of `secret.ts`. */
export const SECRET_SIGNATURE = 'HFau'
export const VERSION = 1
/** Set in the type of a packet with the light header. */
export const LIGHT = 0x8000
/** "HF" */
export const HOLDFAST_MARK = 0x4846
export const BITMAP_BYTES: number = SLOT_COUNT / 8
export const IP_BYTES = 46
/** The light header, which is also the beginning of the full one. */
export const PREFIX_BYTES = 16
export const HEADER_BYTES = 2256
export const WALL_MS_BYTES = 6
export const GOSSIP_BYTES = 104
export const EXTENSION_HEADER_BYTES = 8

export const HeaderAt = {
  length: 4,
  version: 8,
  port: 10,
  type: 12,
  gossipCount: 14,
  /** In a publication, where Redis and Valkey leave these bytes empty in both kinds of header. */
  isKept: 14,
  purpose: 15,
  currentEpoch: 16,
  configEpoch: 24,
  offset: 32,
  sender: 40,
  slots: 80,
  primary: 2128,
  ip: 2168,
  extensionCount: 2214,
  holdfastMark: 2228,
  holdfastFlags: 2230,
  digest: 2232,
  wallMs: 2240,
  otherPort: 2246,
  busPort: 2248,
  flags: 2250,
  state: 2252,
  messageFlags: 2253,
} as const

export const GossipAt = {
  pingSent: 40,
  pongReceived: 44,
  ip: 48,
  port: 94,
  busPort: 96,
  flags: 98,
  otherPort: 100,
} as const

/** Redis 8 has its internal secret where Valkey has `clientIpv4`. */
export const ExtensionType = {
  hostname: 0,
  humanName: 1,
  forgotten: 2,
  shardId: 3,
  clientIpv4: 4,
  clientIpv6: 5,
  clientPort: 6,
  clientTlsPort: 7,
  /** One for each: the ID, the slot in two bytes, and 1 if it is being imported. */
  openSlots: HOLDFAST_MARK,
  registers: HOLDFAST_MARK + 1,
  backupSuffix: HOLDFAST_MARK + 2,
  reminder: HOLDFAST_MARK + 3,
  strays: HOLDFAST_MARK + 4,
  arriving: HOLDFAST_MARK + 5,
  crossedMs: HOLDFAST_MARK + 6,
} as const

export function hasSlot(bitmap: Uint8Array, slot: number): boolean {
  return (bitmap[slot >> 3]! & (1 << (slot & 7))) !== 0
}

const NO_SLOTS = new Uint8Array(BITMAP_BYTES)

/** In ascending order. */
export function slotsIn(bitmap: Uint8Array, except: Uint8Array = NO_SLOTS): number[] {
  const slots: number[] = []
  if (Buffer.compare(bitmap, except) === 0) return slots
  for (let at = 0; at < BITMAP_BYTES; at++) {
    const bits = bitmap[at]! & ~except[at]!
    if (bits !== 0) for (let bit = 0; bit < 8; bit++) if (((bits >> bit) & 1) !== 0) slots.push(8 * at + bit)
  }
  return slots
}
