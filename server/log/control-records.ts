/**
 * What a primary adds to its log for other Holdfast servers. A control record is a PING with one argument,
 * which Redis and Valkey pass over; its prefix names the kind, and the rest is the body.
 * Logs contain these prefixes, so they must be recognised for ever.
 */
import { ByteQueue } from '../../shared/bytes/byte-queue.ts'
import { sameBytes } from '../../shared/bytes/copy.ts'
import { digits, writeInteger } from '../../shared/bytes/integer.ts'
import { latin1Bytes, writeLatin1 } from '../../shared/bytes/text.ts'
import { withView } from '../../shared/bytes/view.ts'
import { Args } from '../../shared/resp/args.ts'

export const PREFIXES = {
  /** A command that other servers lack (optional-commands.ts). */
  command: 'holdfast ',
  /** A message of pub/sub in a cluster, where other replicas would pass PUBLISH on to the bus again. */
  message: 'holdfast-message ',
  /** A change of the metadata (engine/metadata/format.ts). */
  metadata: 'holdfast-metadata ',
  /** A note for backups (backup-notes.ts). */
  backup: 'holdfast-backup ',
  /** The replies that a proxy may lack (session-table.ts). */
  proxy: 'holdfast-proxy ',
  /** The large ones among them: a session's ID, and parts (reply-parts.ts). */
  reply: 'holdfast-reply ',
  /** An order to compare the data (verify/messages.ts). Only a replica's link obeys it. */
  verify: 'holdfast-verify ',
  /** Entries of the journal (shared/journal/journal.ts). */
  journal: 'holdfast-journal ',
} as const

type ControlKind = keyof typeof PREFIXES

/** A string holds bytes, as Latin-1. */
export type Word = string | Uint8Array

const KINDS = (Object.keys(PREFIXES) as ControlKind[]).map(kind => ({
  kind,
  prefix: withView(latin1Bytes(PREFIXES[kind])),
}))
const [ZERO, COLON] = [48, 58]
/** The most digits of a length. */
const DIGITS_MAX = 10

/** The words of its request. */
export function controlRecord(kind: ControlKind, ...body: Word[]): Word[] {
  return ['PING', joined([PREFIXES[kind], ...body])]
}

/** Null for any other request. */
export function controlKind(args: Args): ControlKind | null {
  if (args.argc !== 2 || !args.is(0, 'PING')) return null
  // Behind a proxy every write has a trailer, so this makes no string.
  for (const { kind, prefix } of KINDS) {
    if (args.len[1]! >= prefix.length && sameBytes(args.buf, args.off[1]!, prefix, 0, prefix.length))
      return kind
  }
  return null
}

/** Of a record of that kind; valid as long as `args`. */
export function controlBody(args: Args, kind: ControlKind): Uint8Array {
  return args.buf.subarray(args.off[1]! + PREFIXES[kind].length, args.off[1]! + args.len[1]!)
}

/** A body for words of any bytes: each as its length, a colon, and its bytes. */
export function packWords(words: readonly Word[]): Buffer {
  const body = new ByteQueue()
  for (const word of words) addWord(body, word)
  return body.buf.subarray(0, body.end)
}

export function addWord(to: ByteQueue, word: Word): void {
  const start = to.extend(digits(word.length) + 1 + word.length)
  const at = writeInteger(to.buf, start, word.length)
  to.buf[at] = COLON
  if (typeof word === 'string') writeLatin1(to.buf, at + 1, word)
  else to.buf.set(word, at + 1)
}

/** A copy. Null if there are no words, or they are malformed. */
export function unpackWords(bytes: Uint8Array): Args | null {
  const args = new Args()
  return findWords(bytes, 0, bytes.length, args) ? args.clone() : null
}

/** The same for `buf[from, to)`, in place. */
export function findWords(buf: Uint8Array, from: number, to: number, args: Args): boolean {
  args.buf = buf
  args.argc = 0
  for (let at = from; at < to; args.argc++) {
    const first = at
    let length = 0
    for (; at < to && buf[at]! >= ZERO && buf[at]! < COLON; at++) length = 10 * length + buf[at]! - ZERO
    if (at === first || at - first > DIGITS_MAX || buf[at++] !== COLON || at + length > to) return false
    args.reserve(args.argc + 1)
    args.off[args.argc] = at
    args.len[args.argc] = length
    at += length
  }
  return args.argc > 0
}

function joined(pieces: readonly Word[]): Buffer {
  return Buffer.concat(pieces.map(each => (typeof each === 'string' ? latin1Bytes(each) : each)))
}
