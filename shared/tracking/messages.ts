/** The messages to clients that cache keys. RESP2 has no pushes: there they are messages on a channel. */
import { latin1Bytes } from '../bytes/text.ts'

/** Replaces the keys when databases were emptied; by the protocol of the client that caches. */
export const NO_KEYS = { 2: latin1Bytes('$-1\r\n'), 3: latin1Bytes('_\r\n') } as const

export const INVALIDATIONS = '__redis__:invalidate'

const PUSH = latin1Bytes('>2\r\n$10\r\ninvalidate\r\n')
const MESSAGE = latin1Bytes(`*3\r\n$7\r\nmessage\r\n$20\r\n${INVALIDATIONS}\r\n`)

/** `keys` is an encoded array of keys. */
export function invalidation(keys: Uint8Array): Uint8Array {
  return Buffer.concat([PUSH, keys])
}

/** The keys of an `invalidation`; null for any other value. */
export function invalidatedKeys(value: Uint8Array): Uint8Array | null {
  return PUSH.every((byte, i) => value[i] === byte) ? value.subarray(PUSH.length) : null
}

export function messageOf(keys: Uint8Array): Uint8Array {
  return Buffer.concat([MESSAGE, keys])
}

/** The connection that should receive the messages was closed. */
export function redirectionBroken(id: number): Uint8Array {
  return latin1Bytes(`>2\r\n$21\r\ntracking-redir-broken\r\n:${id}\r\n`)
}
