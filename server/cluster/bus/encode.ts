/** Writes the packets of the bus. */
import { writeLatin1 } from '../../../shared/bytes/text.ts'
import { ID_LENGTH } from '../names.ts'
import {
  BITMAP_BYTES,
  Digest,
  EXTENSION_HEADER_BYTES,
  type Extensions,
  ExtensionType,
  GOSSIP_BYTES,
  GossipAt,
  HEADER_BYTES,
  type Header,
  HeaderAt,
  type Heartbeat,
  HOLDFAST_MARK,
  LIGHT,
  PACKET_TYPES,
  type Packet,
  PREFIX_BYTES,
  PURPOSES,
  type Publication,
  SIGNATURE,
  VERSION,
  WALL_MS_BYTES,
} from './packet.ts'

export function encode(packet: Packet): Buffer {
  switch (packet.type) {
    case 'ping':
    case 'pong':
    case 'meet':
      return encodeHeartbeat(packet)
    case 'publish':
    case 'publishshard':
      return encodePublication(packet)
    case 'fail': {
      const bytes = begin(packet, ID_LENGTH)
      writeLatin1(bytes, HEADER_BYTES, packet.node)
      return bytes
    }
    case 'update': {
      const bytes = begin(packet, 8 + ID_LENGTH + BITMAP_BYTES)
      const at = bytes.writeBigUInt64BE(packet.configEpoch, HEADER_BYTES)
      bytes.set(packet.slots, writeLatin1(bytes, at, packet.node))
      return bytes
    }
    default:
      return begin(packet, 0)
  }
}

/** From Node's pool, which `Buffer.alloc` does not use. */
function zeros(length: number): Buffer {
  return Buffer.allocUnsafe(length).fill(0)
}

/** A packet with its header, and zeros for its body. */
function begin({ type, header }: Packet, bodyBytes: number): Buffer {
  const bytes = zeros((header === null ? PREFIX_BYTES : HEADER_BYTES) + bodyBytes)
  writeLatin1(bytes, 0, SIGNATURE)
  bytes.writeUInt32BE(bytes.length, HeaderAt.length)
  bytes.writeUInt16BE(VERSION, HeaderAt.version)
  bytes.writeUInt16BE(PACKET_TYPES.indexOf(type) | (header === null ? LIGHT : 0), HeaderAt.type)
  if (header !== null) writeHeader(bytes, header)
  return bytes
}

function writeHeader(bytes: Buffer, header: Header): void {
  bytes.writeUInt16BE(header.port, HeaderAt.port)
  bytes.writeBigUInt64BE(header.currentEpoch, HeaderAt.currentEpoch)
  bytes.writeBigUInt64BE(header.configEpoch, HeaderAt.configEpoch)
  bytes.writeBigInt64BE(BigInt(header.offset), HeaderAt.offset)
  writeLatin1(bytes, HeaderAt.sender, header.sender)
  bytes.set(header.slots, HeaderAt.slots)
  writeLatin1(bytes, HeaderAt.primary, header.primary ?? '')
  writeLatin1(bytes, HeaderAt.ip, header.ip)
  bytes.writeUInt16BE(header.otherPort, HeaderAt.otherPort)
  bytes.writeUInt16BE(header.busPort, HeaderAt.busPort)
  bytes.writeUInt16BE(header.flags, HeaderAt.flags)
  bytes[HeaderAt.state] = header.isDown ? 1 : 0
  bytes[HeaderAt.messageFlags] = header.messageFlags
  if (header.holdfastFlags === null) return
  bytes.writeUInt16BE(HOLDFAST_MARK, HeaderAt.holdfastMark)
  bytes[HeaderAt.holdfastFlags] = header.holdfastFlags
  bytes.writeUIntBE(header.digest, HeaderAt.digest, Digest.bytes)
  bytes.writeUIntBE(header.wallMs ?? 0, HeaderAt.wallMs, WALL_MS_BYTES)
}

function encodeHeartbeat(packet: Heartbeat): Buffer {
  const extensions = encodeExtensions(packet.extensions)
  const extensionBytes = extensions.reduce((sum, { length }) => sum + length, 0)
  const bytes = begin(packet, packet.gossip.length * GOSSIP_BYTES + extensionBytes)
  bytes.writeUInt16BE(packet.gossip.length, HeaderAt.gossipCount)
  bytes.writeUInt16BE(extensions.length, HeaderAt.extensionCount)
  let at = HEADER_BYTES
  for (const entry of packet.gossip) {
    writeLatin1(bytes, at, entry.id)
    bytes.writeUInt32BE(entry.pingSent >>> 0, at + GossipAt.pingSent)
    bytes.writeUInt32BE(entry.pongReceived >>> 0, at + GossipAt.pongReceived)
    writeLatin1(bytes, at + GossipAt.ip, entry.ip)
    bytes.writeUInt16BE(entry.port, at + GossipAt.port)
    bytes.writeUInt16BE(entry.busPort, at + GossipAt.busPort)
    bytes.writeUInt16BE(entry.flags, at + GossipAt.flags)
    bytes.writeUInt16BE(entry.otherPort, at + GossipAt.otherPort)
    at += GOSSIP_BYTES
  }
  for (const extension of extensions) at += extension.copy(bytes, at)
  return bytes
}

function encodeExtensions(extensions: Extensions): Buffer[] {
  const encoded: Buffer[] = []
  const add = (name: keyof Extensions, text: string, spareBytes: number): Buffer => {
    const bytes = zeros(EXTENSION_HEADER_BYTES + Math.ceil((text.length + spareBytes) / 8) * 8)
    bytes.writeUInt16BE(ExtensionType[name], bytes.writeUInt32BE(bytes.length))
    encoded.push(bytes)
    return bytes.subarray(EXTENSION_HEADER_BYTES + bytes.write(text, EXTENSION_HEADER_BYTES, 'latin1'))
  }
  for (const name of Object.keys(ExtensionType) as (keyof Extensions)[]) {
    const value = extensions[name]
    // All texts but the shard's ID end in a zero.
    if (typeof value === 'string') add(name, value, name === 'shardId' ? 0 : 1)
    else if (typeof value === 'number') add(name, '', 2).writeUInt16BE(value)
  }
  for (const { id, seconds } of extensions.forgotten ?? [])
    add('forgotten', id, 8).writeBigUInt64BE(BigInt(seconds))
  for (const { slot, isImporting, node } of extensions.openSlots ?? []) {
    const bytes = add('openSlots', node, 8)
    bytes[bytes.writeUInt16BE(slot)] = isImporting ? 1 : 0
  }
  return encoded
}

function encodePublication(packet: Publication): Buffer {
  const { header, channel, message } = packet
  const bytes = begin(packet, 8 + channel.length + message.length)
  const at = header === null ? PREFIX_BYTES : HEADER_BYTES
  bytes[HeaderAt.isKept] = Number(packet.isKept)
  bytes[HeaderAt.purpose] = PURPOSES.indexOf(packet.purpose)
  bytes.writeUInt32BE(message.length, bytes.writeUInt32BE(channel.length, at))
  bytes.set(channel, at + 8)
  bytes.set(message, at + 8 + channel.length)
  return bytes
}
