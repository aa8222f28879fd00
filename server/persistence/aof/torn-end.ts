/**
 * Tells a torn end from damage. A write that a crash interrupts leaves the beginning of one command or
 * annotation, exact to the byte. Anything else at the end of a file is damage, and to cut it off would lose
 * writes that were acknowledged.
 *
 * Departs from Redis, which takes every read past the end of the file for a torn end. One case cannot be
 * decided: a length that is too large looks like a torn value that contains commands. It counts as damage if
 * commands begin in the middle of the value and continue to the end of the file. Inside a frame that the file
 * does not complete, the tear is known, so there only a line of ours counts.
 */
import { CRC } from '../../log/frame.ts'
import { PLACE } from './place-line.ts'

export interface Damage {
  readonly what: string
  /** See `AofError`. */
  readonly remedy: string | null
}

/** How far bytes follow the format: to the end of a `whole` entry, to their own end, or to a fault. */
interface Reach {
  readonly kind: 'whole' | 'torn' | 'bare-lf' | 'wrong'
  /** Where reading stopped; in a torn argument, at its first byte. */
  readonly at: number
}

const CR = 13
const LF = 10
const HASH = 35
const STAR = 42
const SELECT = '*2\r\n$6\r\nSELECT\r\n'
const BYTE_ORDER_MARK = '\xef\xbb\xbf'
/** The most bytes of a line with a count or a length. */
const NUMBER_LINE_MAX = 13
const COUNT = { whole: /^\*([1-9]\d*)\r\n/, torn: /^(\*([1-9]\d*\r?)?)?$/ }
const LENGTH = { whole: /^\$(0|[1-9]\d*)\r\n/, torn: /^(\$((0|[1-9]\d*)\r?)?)?$/ }
const ANNOTATION_MAX = 1024
const ANNOTATION = { whole: /^#[A-Z]+:[^\0\r\n]*\r\n/, torn: /^#([A-Z]*|[A-Z]+:[^\0\r\n]*\r?)$/ }

const CHANGED_LINE_ENDS: Damage = {
  what: 'a line that ends in LF instead of CRLF',
  remedy:
    'An editor or a transfer as text has changed the line ends. Put back an unchanged copy. Without one, ' +
    'and if no key or value contains a line break, convert the file with unix2dos',
}
const MARKED: Damage = {
  what: 'a byte order mark',
  remedy: 'An editor has saved the file as text. Put back an unchanged copy, or remove the first three bytes',
}

/** What is wrong with the bytes after the last complete entry of a file; null if they are a torn end. */
export function damageOf(end: Buffer, isInFrame: boolean): Damage | null {
  const { kind, at } = readEntry(end, 0)
  if (kind !== 'torn') return editOf(end) ?? { what: 'bytes that begin no command', remedy: null }
  const value = end.subarray(at)
  // A value may itself be a stream of commands.
  if (readEntries(value, 0).kind === 'torn' || !endsInEntries(value, isInFrame)) return null
  return { what: 'a length that reaches past the end of the file, over the commands after it', remedy: null }
}

/**
 * Whether the bytes of a frame that the file does not complete are only the beginning of our write. Another
 * program may have gone on after the crash. It begins with a SELECT, and an earlier release whose log is
 * replicated with an annotation.
 */
export function isTornFrame(bytes: Buffer, isReplicated: boolean): boolean {
  for (let at = 0; ;) {
    const entry = readEntry(bytes, at)
    if (entry.kind !== 'whole') return damageOf(bytes.subarray(at), true) === null
    if (bytes[at] === HASH || (!isReplicated && textAt(bytes, at, SELECT.length) === SELECT)) return false
    at = entry.at
  }
}

/** What a program for text has done to the entry that `bytes` begin with, or null. */
export function editOf(bytes: Buffer): Damage | null {
  if (textAt(bytes, 0, BYTE_ORDER_MARK.length) === BYTE_ORDER_MARK) return MARKED
  return readEntry(bytes, 0).kind === 'bare-lf' ? CHANGED_LINE_ENDS : null
}

/** Whether a complete command, a checksum or an orderly close follows a line end, and then only entries. */
function endsInEntries(bytes: Buffer, isInFrame: boolean): boolean {
  for (let at = bytes.indexOf('\r\n'); at >= 0; at = bytes.indexOf('\r\n', at)) {
    at += 2
    const isOurLine = bytes[at] === HASH && [CRC, PLACE].some(name => textAt(bytes, at, name.length) === name)
    if ((isInFrame || bytes[at] !== STAR) && !isOurLine) continue
    const first = readEntry(bytes, at)
    const rest = first.kind === 'whole' ? readEntries(bytes, first.at) : first
    if (first.kind === 'whole' && rest.kind === 'torn') return true
    // What was read is not searched again, or the time could grow with the square of the size.
    at = Math.max(at, rest.at - 2)
  }
  return false
}

/** Reads entries while they are whole; the end of the bytes after one counts as torn. */
function readEntries(bytes: Buffer, from: number): Reach {
  let reach = readEntry(bytes, from)
  while (reach.kind === 'whole') reach = readEntry(bytes, reach.at)
  return reach
}

function readEntry(bytes: Buffer, from: number): Reach {
  if (bytes[from] !== HASH) return readCommand(bytes, from)
  const text = textAt(bytes, from, ANNOTATION_MAX)
  const line = ANNOTATION.whole.exec(text)
  if (line !== null) return { kind: 'whole', at: from + line[0].length }
  return stop(bytes, from, text, ANNOTATION.torn)
}

function readCommand(bytes: Buffer, from: number): Reach {
  const head = textAt(bytes, from, NUMBER_LINE_MAX)
  const count = COUNT.whole.exec(head)
  if (count === null) return stop(bytes, from, head, COUNT.torn)
  let at = from + count[0].length
  for (let left = Number(count[1]); left > 0; left--) {
    const text = textAt(bytes, at, NUMBER_LINE_MAX)
    const length = LENGTH.whole.exec(text)
    if (length === null) return stop(bytes, at, text, LENGTH.torn)
    const start = at + length[0].length
    const end = start + Number(length[1])
    if (end > bytes.length) return { kind: 'torn', at: start }
    if (end === bytes.length || (end + 1 === bytes.length && bytes[end] === CR)) {
      return { kind: 'torn', at: bytes.length }
    }
    if (bytes[end] === LF && bytes[end - 1] !== CR) return { kind: 'bare-lf', at: end }
    if (bytes[end] !== CR || bytes[end + 1] !== LF) return { kind: 'wrong', at: start }
    at = end + 2
  }
  return { kind: 'whole', at }
}

/** `text`, which stands at `at`, is no complete line. */
function stop(bytes: Buffer, at: number, text: string, torn: RegExp): Reach {
  if (at + text.length === bytes.length && torn.test(text)) return { kind: 'torn', at: bytes.length }
  return { kind: /^[*$]\d+\n/.test(text) ? 'bare-lf' : 'wrong', at }
}

function textAt(bytes: Buffer, at: number, most: number): string {
  return bytes.latin1Slice(at, Math.min(at + most, bytes.length))
}
