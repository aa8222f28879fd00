/**
 * `cluster-secret`: before the first packet, both ends of a link prove that they know it, without sending it.
 *
 *   dialler -> listener   a random challenge
 *   listener -> dialler   a random challenge
 *   dialler -> listener   HMAC(secret, "dialler" + both challenges)
 *   listener -> dialler   HMAC(secret, "listener" + both challenges)
 *
 * The listener proves last, so whoever merely connects gets nothing to test guesses with. Like a password,
 * this does not protect the bytes that follow; TLS does.
 */
import { sha1Into } from '../../../shared/bytes/sha1.ts'
import { latin1, latin1Bytes } from '../../../shared/bytes/text.ts'
import type { Random } from '../../../shared/ports/random.ts'
import { MalformedPacket } from './decode.ts'
import { SECRET_SIGNATURE } from './packet.ts'

export const DIGEST_BYTES = 20
const MESSAGE_BYTES = SECRET_SIGNATURE.length + DIGEST_BYTES
const BLOCK_BYTES = 64

function sha1(...parts: Uint8Array[]): Buffer {
  const digest = Buffer.alloc(DIGEST_BYTES)
  sha1Into(digest, 0, Buffer.concat(parts))
  return digest
}

/** HMAC-SHA-1 (RFC 2104), which the collisions of SHA-1 do not affect. */
export function hmac(key: Uint8Array, message: Uint8Array): Buffer {
  const block = Buffer.concat([key.length > BLOCK_BYTES ? sha1(key) : key], BLOCK_BYTES)
  const padded = (pad: number): Uint8Array => block.map(byte => byte ^ pad)
  return sha1(padded(0x5c), sha1(padded(0x36), message))
}

/** Takes the same time wherever they differ. */
export function sameDigest(ours: Uint8Array, theirs: Uint8Array): boolean {
  return ours.reduce((bits, byte, i) => bits | (byte ^ theirs[i]!), 0) === 0
}

/** One end of the exchange. */
export class SecretExchange {
  isDone = false
  private readonly secret: Uint8Array
  private readonly isDialler: boolean
  private readonly send: (bytes: Buffer) => void
  private readonly challenge: Buffer
  /** The dialler's and the listener's; null until the peer's has arrived. */
  private challenges: Buffer | null = null
  private received: Buffer = Buffer.alloc(0)

  constructor(secret: string, isDialler: boolean, random: Random, send: (bytes: Buffer) => void) {
    this.secret = latin1Bytes(secret)
    this.isDialler = isDialler
    this.send = send
    this.challenge = Buffer.from(random.hex(2 * DIGEST_BYTES), 'hex')
    if (isDialler) this.say(this.challenge)
  }

  /**
   * Returns the bytes that follow the exchange.
   * @throws MalformedPacket
   */
  read(chunk: Buffer): Buffer {
    let rest = chunk
    while (!this.isDone && rest.length > 0) {
      const missing = MESSAGE_BYTES - this.received.length
      this.received = Buffer.concat([this.received, rest.subarray(0, missing)])
      rest = rest.subarray(missing)
      if (this.received.length < MESSAGE_BYTES) break
      const message = this.received
      this.received = Buffer.alloc(0)
      if (!latin1(message).startsWith(SECRET_SIGNATURE))
        throw new MalformedPacket('the peer has no cluster-secret')
      this.hear(message.subarray(SECRET_SIGNATURE.length))
    }
    return rest
  }

  private hear(theirs: Buffer): void {
    const { isDialler, challenge } = this
    if (this.challenges === null) {
      this.challenges = Buffer.concat(isDialler ? [challenge, theirs] : [theirs, challenge])
      return this.say(isDialler ? this.proof(true) : challenge)
    }
    if (!sameDigest(this.proof(!isDialler), theirs))
      throw new MalformedPacket('the peer has another cluster-secret')
    if (!isDialler) this.say(this.proof(false))
    this.isDone = true
  }

  private proof(ofDialler: boolean): Buffer {
    return hmac(
      this.secret,
      Buffer.concat([latin1Bytes(ofDialler ? 'dialler' : 'listener'), this.challenges!]),
    )
  }

  private say(content: Buffer): void {
    this.send(Buffer.concat([latin1Bytes(SECRET_SIGNATURE), content]))
  }
}
