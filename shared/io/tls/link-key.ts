/**
 * `encrypt-links`: TLS 1.3 with a pre-shared key in place of certificates (docs/internals/links.md). The key
 * is derived from the hash of the password with which the caller logs in, because the other side has no more
 * than that hash. So each side proves that it knows the secret, and a rotation renews the key.
 */
import { createHash, createHmac } from 'node:crypto'
import type { ConnectionOptions, SecureContext } from 'node:tls'

/** One character per byte. */
export type LinkLogin = readonly [user: string, password: string]

/** The SHA-256 hashes, in hex, of the passwords that a caller with this user's name may have used. */
export type HashesOf = (user: string) => Iterable<string>

/** A tool asks this of a peer that it knows nothing about. Redis takes it for an unknown command. */
export const LINK_QUESTION = '?encrypt-links\r\n'
export const LINK_ANSWER = '+ENCRYPTS\r\n'

/** With the tag, a longer name would exceed OpenSSL's limit on an identity. */
const USER_MAX = 100

/** OpenSSL ties a key from a callback to SHA-256. */
export const LINK_SUITE = 'TLS_AES_128_GCM_SHA256'

let context: SecureContext | undefined

/** For both sides, in a process that uses Node's TLS. */
export function linkContext(): SecureContext {
  return (context ??= process
    .getBuiltinModule('node:tls')
    .createSecureContext({ minVersion: 'TLSv1.3', ciphers: LINK_SUITE, ca: [] }))
}

function derive(hash: string, purpose: 'key' | 'tag'): Buffer {
  return createHmac('sha256', hash).update(`holdfast link ${purpose} 1`).digest()
}

/** It tells the other side which of its passwords to take, since it has two during a rotation. */
function tagOf(hash: string): string {
  return derive(hash, 'tag').toString('hex', 0, 8)
}

/** The options of the side that dials. */
export function keyedBy([user, password]: LinkLogin): ConnectionOptions {
  const hash = createHash('sha256').update(password, 'latin1').digest('hex')
  const identity = `${tagOf(hash)} ${/^[!-~]*$/.test(user) ? user.slice(0, USER_MAX) : ''}`
  return {
    get secureContext() {
      return linkContext()
    },
    pskCallback: () => ({ psk: derive(hash, 'key'), identity }),
    // Node calls this only if the peer has ignored the key, and shown a certificate.
    checkServerIdentity: () => new Error('the peer does not know the key'),
  }
}

/** The callback of the side that accepts. */
export function keyFinder(hashesOf: HashesOf, unknown?: () => void): (identity: string) => Buffer | null {
  return identity => {
    const [tag, user = ''] = identity.split(' ')
    const hash = Iterator.from(hashesOf(user)).find(each => tagOf(each) === tag)
    if (hash !== undefined) return derive(hash, 'key')
    unknown?.()
    return null
  }
}
