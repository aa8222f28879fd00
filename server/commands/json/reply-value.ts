/** Replies with values of a document: as their text, or as RESP. */
import type { Args } from '../../../shared/resp/args.ts'
import type { ReplyWriter } from '../../../shared/resp/reply-writer.ts'
import { JsonError, REPLY_BYTES_MAX } from '../../values/json/limits.ts'
import { isInteger } from '../../values/json/numbers.ts'
import type { Output } from '../../values/json/output.ts'
import type { Path } from '../../values/json/path.ts'
import { type Match, select } from '../../values/json/select.ts'
import type { JsonText } from '../../values/json/text.ts'

/** EXPAND1 leaves objects and arrays as text. */
export type Format = 'STRING' | 'STRINGS' | 'EXPAND1' | 'EXPAND'

export function formatAt(args: Args, i: number, refused: Format): Format {
  const format = args.keyword(i)
  if (format === refused || !['STRING', 'STRINGS', 'EXPAND1', 'EXPAND'].includes(format))
    throw new JsonError('ERR wrong reply format')
  return format as Format
}

export const NEEDS_RESP3 = 'ERR FORMAT argument is not supported on RESP2'

const BRACKETS = Buffer.from('[]')

/** What a read answers with. The results of a projection are in a text of their own, and always an array. */
export interface Found {
  readonly text: JsonText
  readonly matches: readonly Match[]
  readonly isLegacy: boolean
}

export function find(document: JsonText, path: Path, isLegacy = path.isLegacy): Found {
  const matches = select(document, path.steps)
  if (path.project === null || matches.length > 0) return { text: document, matches, isLegacy }
  const text = path.project(document)
  return { text, matches: text.children(0).map(at => ({ at, from: at, depth: 1 })), isLegacy: false }
}

/** False if a legacy path has no match. */
export function writeFound({ text, matches, isLegacy }: Found, out: Output): boolean {
  if (!isLegacy) writeArray(text, matches, out)
  else if (matches.length === 0) return false
  else out.copy(text, matches[0]!.at, text.end(matches[0]!.at))
  return true
}

function writeArray(text: JsonText, matches: readonly Match[], out: Output): void {
  out.write('[')
  for (const [n, { at }] of matches.entries()) {
    if (n > 0) out.write(',')
    out.copy(text, at, text.end(at))
  }
  out.write(']')
}

/** To be called before a reply that is made of these values begins: it cannot be refused halfway. */
export function admit(all: Iterable<Found>): Found[] {
  let bytes = 0
  const admitted = Array.from(all, found => {
    for (const { at } of found.matches) bytes += found.text.end(at) - at
    if (bytes > REPLY_BYTES_MAX)
      throw new JsonError(`ERR a JSON text may have at most ${REPLY_BYTES_MAX} bytes`)
    return found
  })
  for (const { text } of admitted) text.work = Infinity
  return admitted
}

export function replyText(reply: ReplyWriter, text: JsonText, at: number, isInArray = false): void {
  const end = text.end(at)
  reply.beginBulk(end - at + (isInArray ? 2 : 0))
  if (isInArray) reply.rawPart(BRACKETS, 0, 1)
  text.read(at, end, (bytes, off, len) => reply.rawPart(bytes, off, len))
  if (isInArray) reply.rawPart(BRACKETS, 1, 1)
  reply.endBulk()
}

export function replyNumber(reply: ReplyWriter, n: bigint | number): void {
  if (isInteger(n)) reply.bigInteger(n)
  else reply.double(Number(n))
}

/** `RESP` is the form of JSON.RESP, in which an array or an object begins with its bracket. */
export function replyValue(reply: ReplyWriter, text: JsonText, at: number, format: Format | 'RESP'): void {
  const kind = text.kind(at)
  const isContainer = kind === 'object' || kind === 'array'
  if (format.startsWith('STRING') || (format === 'EXPAND1' && isContainer)) return replyText(reply, text, at)
  if (kind === 'null') return reply.null()
  if (kind === 'string') return reply.bulkText(text.string(at))
  if (kind === 'number') return replyNumber(reply, text.number(at))
  if (kind === 'boolean')
    return format === 'RESP' ? reply.status(text.source(at)) : reply.boolean(text.source(at) === 'true')
  const children = text.children(at)
  if (format === 'RESP') {
    reply.array(1 + children.length * (kind === 'object' ? 2 : 1))
    reply.status(kind === 'object' ? '{' : '[')
  } else if (kind === 'object') reply.map(children.length)
  else reply.array(children.length)
  for (const child of children) {
    if (kind === 'object') reply.bulkText(text.string(child))
    replyValue(reply, text, kind === 'object' ? text.valueOf(child) : child, format)
  }
}
