/**
 * Reads the packets of the bus. Every length and name is checked here, so that the core can rely on them.
 * Departs from Redis, which drops a malformed packet and reads on: the caller closes the link.
 */
import { SLOT_COUNT } from '../../../shared/bytes/key-slot.ts'
import { copyOf, latin1 } from '../../../shared/bytes/text.ts'
import { ID_LENGTH, isAddress, isHostname, isHumanName, isIpv4, isIpv6, isNodeId } from '../names.ts'
import {
  BITMAP_BYTES,
  Digest,
  EPOCH_MAX,
  EXTENSION_HEADER_BYTES,
  type Extensions,
  ExtensionType,
  GOSSIP_BYTES,
  type Gossip,
  GossipAt,
  HEADER_BYTES,
  type Header,
  HeaderAt,
  type Heartbeat,
  HOLDFAST_MARK,
  IP_BYTES,
  LIGHT,
  PACKET_TYPES,
  type Packet,
  type PacketType,
  PREFIX_BYTES,
  PURPOSES,
  type Publication,
  SECRET_SIGNATURE,
  SIGNATURE,
  VERSION,
  WALL_MS_BYTES,
} from './packet.ts'

/** Room for gossip about 9,000 nodes. Only messages of pub/sub may be larger. */
const PACKET_MAX = 1024 * 1024

/** Its message says what is wrong with the packet. */
export class MalformedPacket extends Error {}

function check(holds: boolean, fault: string): void {
  if (!holds) throw new MalformedPacket(fault)
}

function typeOf(bytes: Buffer): PacketType | undefined {
  return PACKET_TYPES[bytes.readUInt16BE(HeaderAt.type) & ~LIGHT]
}

function isLight(bytes: Buffer): boolean {
  return (bytes.readUInt16BE(HeaderAt.type) & LIGHT) !== 0
}

/**
 * The length of the packet that begins with these `PREFIX_BYTES`.
 * @param publicationMax the most bytes that a channel and its message may have together
 * @throws MalformedPacket
 */
export function packetLength(prefix: Buffer, publicationMax: number): number {
  const signature = latin1(prefix, 0, SIGNATURE.length)
  check(signature !== SECRET_SIGNATURE, 'the peer has a cluster-secret, and this node has none')
  check(signature === SIGNATURE, 'a packet does not have the signature of the bus')
  check(prefix.readUInt16BE(HeaderAt.version) === VERSION, 'a packet has an unknown protocol version')
  const length = prefix.readUInt32BE(HeaderAt.length)
  check(length >= (isLight(prefix) ? PREFIX_BYTES : HEADER_BYTES), 'a packet is shorter than its header')
  const most = PACKET_MAX + (typeOf(prefix)?.startsWith('publish') ? publicationMax : 0)
  if (length > most) throw new MalformedPacket(`a packet has ${length} bytes, and the limit is ${most}`)
  return length
}

/**
 * Reads a packet of the length that `packetLength` has returned; null for a type that we have no use for.
 * A channel and its message are views of `bytes`.
 * @param last the link's last header; if the slots are the same, they are shared and not copied
 * @throws MalformedPacket
 */
export function decode(bytes: Buffer, last: Header | null = null): Packet | null {
  const type = typeOf(bytes)
  if (type === undefined || type === 'module') return null
  if (type === 'publish' || type === 'publishshard') return readPublication(type, bytes, last)
  check(!isLight(bytes), 'a packet lacks the full header that its type needs')
  const header = readHeader(bytes, last)
  if (type === 'ping' || type === 'pong' || type === 'meet') return readHeartbeat(type, header, bytes)
  const body = bytes.subarray(HEADER_BYTES)
  switch (type) {
    case 'fail':
      checkLength(body, ID_LENGTH)
      return { type, header, node: readId(body, 0) }
    case 'update': {
      checkLength(body, 8 + ID_LENGTH + BITMAP_BYTES)
      const slots = copyOf(body, 8 + ID_LENGTH, BITMAP_BYTES)
      return { type, header, configEpoch: readEpoch(body, 0), node: readId(body, 8), slots }
    }
    default:
      checkLength(body, 0)
      return { type, header }
  }
}

function checkLength(bytes: Buffer, expected: number): void {
  check(bytes.length === expected, 'the length of a packet does not match its contents')
}

function readHeader(bytes: Buffer, last: Header | null): Header {
  const slotsEnd = HeaderAt.slots + BITMAP_BYTES
  const isRepeated =
    last !== null && bytes.compare(last.slots, 0, BITMAP_BYTES, HeaderAt.slots, slotsEnd) === 0
  const isOurs = bytes.readUInt16BE(HeaderAt.holdfastMark) === HOLDFAST_MARK
  return {
    sender: readId(bytes, HeaderAt.sender),
    currentEpoch: readEpoch(bytes, HeaderAt.currentEpoch),
    configEpoch: readEpoch(bytes, HeaderAt.configEpoch),
    slots: isRepeated ? last.slots : copyOf(bytes, HeaderAt.slots, BITMAP_BYTES),
    offset: readCount(bytes, HeaderAt.offset),
    primary: bytes[HeaderAt.primary] === 0 ? null : readId(bytes, HeaderAt.primary),
    ip: readAddress(bytes, HeaderAt.ip),
    port: bytes.readUInt16BE(HeaderAt.port),
    otherPort: bytes.readUInt16BE(HeaderAt.otherPort),
    busPort: bytes.readUInt16BE(HeaderAt.busPort),
    flags: bytes.readUInt16BE(HeaderAt.flags),
    isDown: bytes[HeaderAt.state] !== 0,
    messageFlags: bytes[HeaderAt.messageFlags]!,
    holdfastFlags: isOurs ? bytes[HeaderAt.holdfastFlags]! : null,
    digest: isOurs ? bytes.readUIntBE(HeaderAt.digest, Digest.bytes) : Digest.none,
    wallMs: (isOurs && bytes.readUIntBE(HeaderAt.wallMs, WALL_MS_BYTES)) || undefined,
  }
}

function readHeartbeat(type: Heartbeat['type'], header: Header, bytes: Buffer): Heartbeat {
  const gossipEnd = HEADER_BYTES + bytes.readUInt16BE(HeaderAt.gossipCount) * GOSSIP_BYTES
  check(gossipEnd <= bytes.length, 'a packet ends within its gossip')
  const gossip: Gossip[] = []
  for (let at = HEADER_BYTES; at < gossipEnd; at += GOSSIP_BYTES) gossip.push(readGossip(bytes, at))
  const extensions: Extensions = {}
  let at = gossipEnd
  for (let left = bytes.readUInt16BE(HeaderAt.extensionCount); left > 0; left--) {
    check(at + EXTENSION_HEADER_BYTES <= bytes.length, 'an extension is missing')
    const length = bytes.readUInt32BE(at)
    check(length > 0 && length % 8 === 0 && at + length <= bytes.length, 'an extension has a wrong length')
    const data = bytes.subarray(at + EXTENSION_HEADER_BYTES, at + length)
    readExtension(extensions, bytes.readUInt16BE(at + 4), data)
    at += length
  }
  checkLength(bytes, at)
  return { type, header, gossip, extensions }
}

function readGossip(bytes: Buffer, at: number): Gossip {
  return {
    id: readId(bytes, at),
    pingSent: bytes.readUInt32BE(at + GossipAt.pingSent),
    pongReceived: bytes.readUInt32BE(at + GossipAt.pongReceived),
    ip: readAddress(bytes, at + GossipAt.ip),
    port: bytes.readUInt16BE(at + GossipAt.port),
    otherPort: bytes.readUInt16BE(at + GossipAt.otherPort),
    busPort: bytes.readUInt16BE(at + GossipAt.busPort),
    flags: bytes.readUInt16BE(at + GossipAt.flags),
  }
}

/**
 * Leaves out what does not have the form that we know for its type: makers have used one type for two things.
 */
function readExtension(into: Extensions, type: number, data: Buffer): void {
  const text = readText(data, 0, data.length)
  const id = latin1(data, 0, Math.min(ID_LENGTH, data.length))
  if (type === ExtensionType.hostname && isHostname(text)) into.hostname = text
  else if (type === ExtensionType.humanName && isHumanName(text)) into.humanName = text
  else if (type === ExtensionType.registers) into.registers = text
  else if (type === ExtensionType.reminder) into.reminder = text
  else if (type === ExtensionType.strays) into.strays = text
  else if (type === ExtensionType.arriving) into.arriving = text
  else if (type === ExtensionType.crossedMs && /^\d{1,15}$/.test(text)) into.crossedMs = text
  else if (type === ExtensionType.backupSuffix && /^(\.[0-9a-f]{8})?$/.test(text)) into.backupSuffix = text
  else if (type === ExtensionType.shardId && isNodeId(id)) into.shardId = id
  else if (type === ExtensionType.clientIpv4 && isIpv4(text)) into.clientIpv4 = text
  else if (type === ExtensionType.clientIpv6 && isIpv6(text)) into.clientIpv6 = text
  else if (type === ExtensionType.clientPort && data.length === 8) into.clientPort = data.readUInt16BE()
  else if (type === ExtensionType.clientTlsPort && data.length === 8) into.clientTlsPort = data.readUInt16BE()
  else if (type === ExtensionType.forgotten && isNodeId(id) && data.length === ID_LENGTH + 8) {
    into.forgotten ??= []
    into.forgotten.push({ id, seconds: readCount(data, ID_LENGTH) })
  } else if (type === ExtensionType.openSlots && isNodeId(id) && data.length === ID_LENGTH + 8) {
    const slot = data.readUInt16BE(ID_LENGTH)
    check(slot < SLOT_COUNT, 'a packet has an invalid slot')
    into.openSlots ??= []
    into.openSlots.push({ slot, isImporting: data[ID_LENGTH + 2] === 1, node: id })
  }
}

function readPublication(type: Publication['type'], bytes: Buffer, last: Header | null): Publication {
  const header = isLight(bytes) ? null : readHeader(bytes, last)
  const start = (header === null ? PREFIX_BYTES : HEADER_BYTES) + 8
  check(bytes.length >= start, 'a packet ends before its channel')
  const channelEnd = start + bytes.readUInt32BE(start - 8)
  checkLength(bytes, channelEnd + bytes.readUInt32BE(start - 4))
  const [channel, message] = [bytes.subarray(start, channelEnd), bytes.subarray(channelEnd)]
  const purpose = PURPOSES[bytes[HeaderAt.purpose]!] ?? 'plain'
  return { type, header, purpose, isKept: bytes[HeaderAt.isKept] === 1, channel, message }
}

function readId(bytes: Buffer, at: number): string {
  const id = latin1(bytes, at, ID_LENGTH)
  check(isNodeId(id), 'a packet has an invalid node ID')
  return id
}

function readAddress(bytes: Buffer, at: number): string {
  const address = readText(bytes, at, IP_BYTES)
  check(isAddress(address), 'a packet has an invalid address')
  return address
}

function readEpoch(bytes: Buffer, at: number): bigint {
  const epoch = bytes.readBigUInt64BE(at)
  check(epoch <= EPOCH_MAX, 'a packet has an epoch out of range')
  return epoch
}

/** A signed 64-bit number, limited to what is exact and not negative. */
function readCount(bytes: Buffer, at: number): number {
  return Math.max(0, Math.min(Number.MAX_SAFE_INTEGER, Number(bytes.readBigInt64BE(at))))
}

/** Up to the first zero, or `most` bytes. */
function readText(bytes: Buffer, at: number, most: number): string {
  let length = 0
  while (length < most && bytes[at + length] !== 0) length++
  return latin1(bytes, at, length)
}
