/** Merges the RESP replies of several shards into one, as `Merge` in shared/command/route.ts describes. */
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import type { Merge } from '../../../shared/command/route.ts'
import { SIDE_IDS } from '../../../shared/resp/proxy-shards.ts'
import { ReplyFramer } from '../../../shared/resp/reply-framer.ts'
import { isErrorReply } from './call.ts'
import type { Part } from './routes.ts'
import { textOf } from './task.ts'

const [ARRAY, INTEGER, VERBATIM, NEWLINE] = Buffer.from('*:=\n')

/** The elements of a RESP array. */
export function elementsOf(reply: Uint8Array): Uint8Array[] {
  const framer = new ReplyFramer()
  const elements: Uint8Array[] = []
  for (let at = reply.indexOf(NEWLINE!) + 1; at < reply.length;)
    elements.push(reply.subarray(at, (at = framer.scan(reply, at, reply.length))))
  return elements
}

export function listOf(elements: readonly Uint8Array[]): Uint8Array {
  return Buffer.concat([latin1Bytes(`*${elements.length}\r\n`), ...elements])
}

export function isNull(reply: Uint8Array): boolean {
  return reply.length <= 5 && /^(_|[$*]-1)/.test(textOf(reply))
}

export function bulkOf(text: string): string {
  return `$${text.length}\r\n${text}\r\n`
}

/** The text of a bulk or verbatim string. */
export function contentOf(reply: Uint8Array): string {
  return textOf(reply.subarray(reply.indexOf(NEWLINE!) + (reply[0] === VERBATIM ? 5 : 1), -2))
}

/** Merges the contents of bulk or verbatim strings into one string of the same kind. */
export function mergeTexts(replies: readonly Uint8Array[], merge: (texts: string[]) => string): Uint8Array {
  const format = replies[0]![0] === VERBATIM ? 'txt:' : ''
  const text = format + merge(replies.map(contentOf))
  return latin1Bytes(`${format === '' ? '$' : '='}${text.length}\r\n${text}\r\n`)
}

/**
 * The error that becomes the merged reply, if any. With `one` and `max` all shards must have failed, and
 * NOTBUSY from a shard that runs no script is the least informative error.
 */
export function failureOf(merge: Merge, replies: readonly Uint8Array[]): Uint8Array | undefined {
  if (merge !== 'one' && merge !== 'max') return replies.find(isErrorReply)
  if (!replies.every(isErrorReply)) return undefined
  return replies.find(reply => !textOf(reply).startsWith('-NOTBUSY')) ?? replies[0]
}

/** @param parts for `order`: the partial requests that the replies answer */
export function merged(merge: Merge, all: readonly Uint8Array[], parts: readonly Part[] = []): Uint8Array {
  const failure = failureOf(merge, all)
  if (failure !== undefined) return failure
  const replies = all.filter(reply => !isErrorReply(reply))
  const first = replies[0]!
  if (replies.length === 1 && merge !== 'clients') return first
  switch (merge) {
    case 'sum':
      return combined(replies, (a, b) => a + b)
    case 'min':
    case 'max':
      return combined(replies, Math[merge])
    case 'random':
      return replies.find(reply => !isNull(reply)) ?? first
    case 'concat':
      return first[0] === ARRAY ? concatenated(replies) : first
    case 'order':
      return ordered(replies, parts)
    case 'clients':
      return mergeTexts(replies, texts => rowsByClient(texts).map(mergeRows).join(''))
    default:
      return first
  }
}

function combined(replies: readonly Uint8Array[], combine: (a: number, b: number) => number): Uint8Array {
  const first = replies[0]!
  if (first[0] === INTEGER) {
    const numbers = replies.map(reply => Number(textOf(reply).slice(1)))
    return latin1Bytes(`:${numbers.reduce((a, b) => combine(a, b))}\r\n`)
  }
  if (first[0] !== ARRAY) return first
  const lists = replies.map(elementsOf)
  const column = (i: number): Uint8Array[] => lists.map(list => list[i]!)
  return listOf(lists[0]!.map((_, i) => combined(column(i), combine)))
}

/** The number of elements according to an array's header. */
export function lengthOf(list: Uint8Array): number {
  return Number(textOf(list.subarray(1, list.indexOf(NEWLINE!))))
}

function concatenated(replies: readonly Uint8Array[]): Uint8Array {
  return Buffer.concat([
    latin1Bytes(`*${replies.reduce((sum, reply) => sum + lengthOf(reply), 0)}\r\n`),
    ...replies.map(reply => reply.subarray(reply.indexOf(NEWLINE!) + 1)),
  ])
}

function ordered(replies: readonly Uint8Array[], parts: readonly Part[]): Uint8Array {
  const elements: Uint8Array[] = new Array(parts.reduce((sum, { places }) => sum + places.length, 0))
  for (const [i, { places }] of parts.entries())
    for (const [k, element] of elementsOf(replies[i]!).entries()) elements[places[k]!] = element
  return listOf(elements)
}

/** The lines of CLIENT LIST, grouped by the client whose legs they describe. */
export function rowsByClient(texts: readonly string[]): string[][] {
  const rows = texts.flatMap(text => text.split('\n')).filter(Boolean)
  return [...Map.groupBy(rows, row => Number(/id=(\d+)/.exec(row)![1]) % SIDE_IDS).values()]
}

/**
 * One line for the legs of a client. Most fields are those of the leg where it is blocked, or else of the one
 * that it has used last.
 */
export function mergeRows(rows: readonly string[]): string {
  const values = (name: string): string[] => rows.map(row => row.split(` ${name}=`)[1]!.split(' ', 1)[0]!)
  const [flags, idleS] = [values('flags'), values('idle')]
  const ranks = flags.map((each, i) => (each.includes('b') ? -1 : Number(idleS[i])))
  const mergeField = (_: string, name: string): string => {
    if (name === 'flags') return ` flags=${[...new Set(flags.join('').replaceAll('N', ''))].join('') || 'N'}`
    const numbers = values(name).map(Number)
    return ` ${name}=${name.endsWith('sub') ? numbers.reduce((a, b) => a + b) : Math.max(...numbers)}`
  }
  const row = rows[ranks.indexOf(Math.min(...ranks))]!.replace(/\d+/, id => String(Number(id) % SIDE_IDS))
  return `${rows.length === 1 ? row : row.replace(/ (flags|age|[ps]?sub|multi|watch)=[^ ]+/g, mergeField)}\n`
}

/** The entries of the shards' logs, the newest first. A negative count means all. */
export function newest(replies: readonly Uint8Array[], count: number, timeAt: number): Uint8Array {
  if (replies[0]![0] !== ARRAY) return replies[0]!
  const timeOf = (entry: Uint8Array): number => Number(textOf(elementsOf(entry).at(timeAt)!).slice(1))
  const entries = replies.flatMap(elementsOf).map(entry => ({ entry, time: timeOf(entry) }))
  const sorted = entries.sort((a, b) => b.time - a.time).map(({ entry }) => entry)
  return listOf(count >= 0 ? sorted.slice(0, count) : sorted)
}
