/**
 * What a proxy and a server agree on about requests whose client has given up, and may send them again
 * (docs/internals/resends.md).
 */
import { sha1Into } from '../bytes/sha1.ts'
import { anyString, count, flag, type Infer, listOf, pairsOf, record } from '../replication/schema.ts'
import type { Args } from './args.ts'
import { encodeRequest } from './request.ts'

/** A client that leaves after so long without a reply has given up. An earlier one has not wanted any. */
export const PATIENCE_MS = 200

/** The argument of PROXY ABANDON, as JSON. */
export const abandonment = record({
  /** These four are as in `Attachment`. */
  secret: anyString,
  ticket: anyString,
  answered: count,
  addr: anyString,
  /** The user of the client's AUTH, or ''; and the names in its certificate, as in `Attachment`. */
  user: anyString,
  names: record({ CN: listOf(anyString), URI: listOf(anyString) }),
  /** The age of the requests. */
  ageMs: count,
  /** A script may be sent again on any connection. */
  isPooled: flag,
  /**
   * The number and the digest of each request; a transaction has the number of its EXEC. The reply to one
   * that was `answered` may have been read, and is not given again.
   */
  requests: pairsOf(count, anyString),
})
export interface Abandonment extends Infer<typeof abandonment> {}

export function hostOf(addr: string): string {
  return addr.slice(0, addr.lastIndexOf(':'))
}

/** Of a request, or of a transaction from after MULTI to EXEC. Equal ones would get replies of one form. */
export function digestOf(db: number, isResp3: boolean, requests: readonly Args[]): string {
  const bytes = requests.map(args => encodeRequest(wordsOf(args)))
  return hexDigest(Buffer.concat([Buffer.from(`${db} ${isResp3}`), ...bytes]))
}

/** A worker with weighted queues names them in a new order each time. */
function wordsOf(args: Args): Uint8Array[] {
  const words = Array.from({ length: args.argc }, (_, i) => args.view(i))
  if (!args.is(0, 'BRPOP') && !args.is(0, 'BLPOP')) return words
  return [words[0]!, ...words.slice(1, -1).sort(Buffer.compare), words.at(-1)!]
}

export function hexDigest(bytes: Uint8Array): string {
  const digest = Buffer.alloc(20)
  sha1Into(digest, 0, bytes)
  return digest.toString('hex')
}
