/**
 * The messages of `guard.ts`. Each has the light header and a type of its own, and goes only to a peer that
 * has shown that it knows them.
 */
import { latin1Bytes, writeLatin1 } from '../../../shared/bytes/text.ts'
import { MalformedPacket } from './decode.ts'
import { HeaderAt, HOLDFAST_MARK, LIGHT, PREFIX_BYTES, SIGNATURE, VERSION } from './packet.ts'
import { DIGEST_BYTES, hmac, sameDigest } from './secret.ts'

const KINDS = ['challenge', 'proof', 'voucher'] as const
const FIRST_TYPE = LIGHT | HOLDFAST_MARK
/** The most passwords in one proof, so that it is no way to guess faster than with AUTH. */
const PASSWORDS_MAX = 16

export interface Login {
  readonly kind: (typeof KINDS)[number]
  /** A challenge and its voucher have the same random digest; a proof has one for each password. */
  readonly digests: readonly Buffer[]
}

export function encodeLogin({ kind, digests }: Login): Buffer {
  const bytes = Buffer.concat([Buffer.alloc(PREFIX_BYTES), ...digests])
  writeLatin1(bytes, 0, SIGNATURE)
  bytes.writeUInt32BE(bytes.length, HeaderAt.length)
  bytes.writeUInt16BE(VERSION, HeaderAt.version)
  bytes.writeUInt16BE(FIRST_TYPE + KINDS.indexOf(kind), HeaderAt.type)
  return bytes
}

/**
 * Null for a packet of another type.
 * @throws MalformedPacket
 */
export function decodeLogin(bytes: Buffer): Login | null {
  const kind = KINDS[bytes.readUInt16BE(HeaderAt.type) - FIRST_TYPE]
  if (kind === undefined) return null
  const count = (bytes.length - PREFIX_BYTES) / DIGEST_BYTES
  if (kind === 'proof' ? !Number.isInteger(count) || count > PASSWORDS_MAX : count !== 1)
    throw new MalformedPacket(`a ${kind} has a wrong length`)
  const body = Buffer.from(bytes.subarray(PREFIX_BYTES))
  const digests = Array.from({ length: count }, (_, i) =>
    body.subarray(i * DIGEST_BYTES, (i + 1) * DIGEST_BYTES),
  )
  return { kind, digests }
}

function sign(key: string, challenge: Buffer): Buffer {
  return hmac(latin1Bytes(key), Buffer.concat([latin1Bytes('cluster bus'), challenge]))
}

export function proofOf(keys: readonly string[], challenge: Buffer): Login {
  return { kind: 'proof', digests: keys.slice(0, PASSWORDS_MAX).map(key => sign(key, challenge)) }
}

/** Whether the proof was made with one of these keys. */
export function proves({ digests }: Login, keys: readonly string[], challenge: Buffer): boolean {
  return keys.map(key => sign(key, challenge)).some(ours => digests.some(theirs => sameDigest(ours, theirs)))
}
