import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import '../../support/property-seed.ts'
import { decode, MalformedPacket } from '../../../server/cluster/bus/decode.ts'
import { encode } from '../../../server/cluster/bus/encode.ts'
import {
  type Header,
  type Heartbeat,
  type Packet,
  PURPOSES,
  slotsIn,
} from '../../../server/cluster/bus/packet.ts'
import { PacketReader } from '../../../server/cluster/bus/packet-reader.ts'

const id = fc.stringMatching(/^[0-9a-f]{40}$/)
const u16 = fc.nat(65535)
const epoch = fc.bigInt(0n, 2n ** 63n - 1n)
const ip = fc.oneof(fc.constant(''), fc.ipV4(), fc.ipV6())
const slots = fc.tuple(fc.nat(255), fc.nat(2048)).map(([byte, from]) => new Uint8Array(2048).fill(byte, from))
const bytes = fc.uint8Array({ maxLength: 40 }).map(each => Buffer.from(each))
const place = { ip, port: u16, otherPort: u16, busPort: u16, flags: u16 }
const header: fc.Arbitrary<Header> = fc
  .record({
    ...place,
    sender: id,
    currentEpoch: epoch,
    configEpoch: epoch,
    slots,
    offset: fc.maxSafeNat(),
    primary: fc.option(id),
    isDown: fc.boolean(),
    messageFlags: fc.nat(7),
    holdfastFlags: fc.option(fc.nat(3)),
    digest: fc.nat(2 ** 48 - 1),
  })
  .map(each => (each.holdfastFlags === null ? { ...each, digest: 0 } : each))
const extensions = fc.record(
  {
    hostname: fc.domain(),
    humanName: fc.stringMatching(/^[a-z#]{1,20}$/),
    forgotten: fc.array(fc.record({ id, seconds: fc.nat() }), { minLength: 1, maxLength: 3 }),
    shardId: id,
    clientIpv4: fc.ipV4(),
    clientIpv6: fc.ipV6(),
    clientPort: u16,
    clientTlsPort: u16,
    registers: fc.stringMatching(/^[0-9a-f:;,-]{1,100}$/),
  },
  { requiredKeys: [] },
)
const gossip = fc.array(fc.record({ ...place, id, pingSent: fc.nat(), pongReceived: fc.nat() }), {
  maxLength: 4,
})
const packet: fc.Arbitrary<Packet> = fc.oneof(
  fc.record({ type: fc.constantFrom('ping', 'pong', 'meet'), header, gossip, extensions }),
  fc.record({
    type: fc.constantFrom('publish', 'publishshard'),
    header: fc.option(header, { freq: 2 }),
    purpose: fc.constantFrom(...PURPOSES),
    isKept: fc.boolean(),
    channel: bytes,
    message: bytes,
  }),
  fc.record({ type: fc.constant('update'), header, node: id, configEpoch: epoch, slots }),
  fc.record({ type: fc.constant('fail'), header, node: id }),
  fc.record({ type: fc.constantFrom('auth-req', 'auth-ack', 'mfstart'), header }),
)

/** Like a socket, it uses one buffer for all chunks. */
function readAll(stream: Buffer, chunkBytes: number): (Packet | null)[] {
  const reader = new PacketReader()
  const chunk = Buffer.alloc(chunkBytes)
  const packets: (Packet | null)[] = []
  for (let at = 0; at < stream.length; at += chunkBytes) {
    const n = stream.copy(chunk, 0, at)
    for (const each of reader.read(chunk.subarray(0, n))) packets.push(decode(Buffer.from(each)))
  }
  return packets
}

/** With bytes as text, which is compared faster. */
function shown(value: unknown): unknown {
  if (value instanceof Uint8Array) return Buffer.from(value).toString('hex')
  if (typeof value !== 'object' || value === null) return value
  return Object.fromEntries(Object.entries(value).map(([name, each]) => [name, shown(each)]))
}

test('packets are read as they were written, however the stream is cut', async () => {
  await fc.assert(
    fc.property(fc.array(packet, { maxLength: 3 }), fc.integer({ min: 1, max: 5000 }), (packets, size) => {
      const read = readAll(Buffer.concat(packets.map(encode)), size)
      expect(shown(read)).toEqual(shown(packets))
    }),
    { numRuns: 60 },
  )
})

test('a damaged packet is refused as malformed, or is one that can be written again', async () => {
  // Most bytes of a header are its slots, where any value is valid.
  const position = fc.oneof(fc.nat(80), fc.integer({ min: 2128, max: 2900 }))
  const damage = fc.array(fc.tuple(position, fc.nat(255)), { minLength: 1, maxLength: 3 })
  const samples = (await fc.sample(packet, { numRuns: 50 })).map(encode)
  const outcomes = { refused: 0, read: 0 }
  await fc.assert(
    fc.property(fc.nat(49), damage, fc.option(fc.nat(3000), { freq: 2 }), (index, changes, cut) => {
      const damaged = Buffer.from(samples[index]!.subarray(0, 16 + (cut ?? 9999)))
      damaged.writeUInt32BE(damaged.length, 4)
      for (const [at, value] of changes) damaged[at % damaged.length] = value
      try {
        for (const each of readAll(damaged, 4096)) if (each !== null) decode(encode(each))
        outcomes.read++
      } catch (error) {
        if (!(error instanceof MalformedPacket)) throw error
        outcomes.refused++
      }
    }),
    { numRuns: 5000 },
  )
  expect(Math.min(outcomes.read, outcomes.refused)).toBeGreaterThan(500)
})

test('an oversized packet is refused by its first 16 bytes', () => {
  const prefix = (type: number): Buffer => Buffer.from(`52436d620020000000010000000${type}0000`, 'hex')
  const reader = Object.assign(new PacketReader(), { publicationMax: 2 ** 21 })
  expect([...reader.read(prefix(4))]).toEqual([])
  expect(reader.held).toBe(16)
  expect(() => [...new PacketReader().read(prefix(4))]).toThrow('has 2097152 bytes, and the limit is 1048576')
  const other = Object.assign(new PacketReader(), { publicationMax: 2 ** 21 })
  expect(() => [...other.read(prefix(0))]).toThrow(MalformedPacket)
})

/**
 * A MEET that Redis 7.0 has sent: the bytes before its slots 0-100, and those from the count of extensions
 * on.
 */
const MEET = Buffer.alloc(2376)
MEET.write('52436d620000094800011b5900020001000000000000000100000000000000010000000000000000', 'hex')
MEET.write('59c53a8a1c44a87075e8621b4e5456a7b2a43a5d', 40)
MEET.write(`${'ff'.repeat(12)}1f`, 80, 'hex')
MEET.write(`0001${'00'.repeat(32)}4269011100040000`, 2214, 'hex')
MEET.write('ab0b9c700d1918f41e641a1a98d27bd78da5e7e1\0\0\0\0\x6b\x2f\x75\x6b127.0.0.1', 2256, 'latin1')
MEET.write('1b5a426a00010000000000000010000000006837303031000000', 2350, 'hex')

test('a packet of Redis is read, and written again byte for byte', () => {
  const meet = decode(MEET) as Heartbeat
  expect(meet).toMatchObject({
    type: 'meet',
    header: { port: 7001, busPort: 17001, configEpoch: 1n, primary: null, holdfastFlags: null },
    gossip: [{ ip: '127.0.0.1', port: 7002, busPort: 17002, flags: 1 }],
    extensions: { hostname: 'h7001' },
  })
  expect(slotsIn(meet.header.slots)).toEqual(Array.from({ length: 101 }, (_, slot) => slot))
  expect(encode(meet).equals(MEET)).toBe(true)
})

test('the internal secret of Redis 8 is not taken for the client address of Valkey', () => {
  const withSecret = encode({ ...(decode(MEET) as Heartbeat), extensions: { shardId: 'a'.repeat(40) } })
  withSecret.writeUInt16BE(4, withSecret.length - 44)
  expect((decode(withSecret) as Heartbeat).extensions).toEqual({})
})
