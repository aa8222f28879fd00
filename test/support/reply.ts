/*
 * Replies of RESP2 and RESP3 as plain values that keep every difference of the wire: a status is not a bulk
 * string, a null bulk is not a null array. Texts are latin1, one character per byte.
 */
export type Reply =
  | { kind: 'simple' | 'error' | 'bulk' | 'blob-error' | 'double' | 'bignum'; text: string }
  | { kind: 'verbatim'; format: string; text: string }
  | { kind: 'integer'; text: string; value: number }
  | { kind: 'boolean'; value: boolean }
  | { kind: 'null' | 'null-bulk' | 'null-array' }
  | { kind: 'array' | 'set' | 'push'; items: Reply[] }
  | { kind: 'map' | 'attribute'; items: Reply[] }

const CR = 0x0d
const LF = 0x0a

const scalars: Record<string, 'simple' | 'error' | 'double' | 'bignum'> = {
  '+': 'simple',
  '-': 'error',
  ',': 'double',
  '(': 'bignum',
}
const blobs: Record<string, 'bulk' | 'blob-error'> = { $: 'bulk', '!': 'blob-error' }
const aggregates: Record<string, 'array' | 'set' | 'push' | 'map' | 'attribute'> = {
  '*': 'array',
  '~': 'set',
  '>': 'push',
  '%': 'map',
  '|': 'attribute',
}

type Aggregate = Extract<Reply, { items: Reply[] }>

/**
 * Reads replies from a buffer. If one is not complete, `at` does not change, and `wanted` is the minimum
 * number of bytes from there that are needed before another attempt makes sense. That attempt goes on after
 * the items that were read.
 */
export class ReplyReader {
  at = 0
  wanted = 1
  private bytes: Buffer = Buffer.alloc(0)
  private length = 0
  /** The aggregates that have begun, the innermost last, and the bytes from `at` on that they hold. */
  private readonly open: { reply: Aggregate; size: number }[] = []
  private taken = 0

  /** @returns the next reply of bytes[at, length), or undefined when more bytes are needed */
  read(bytes: Buffer, length: number): Reply | undefined {
    const start = this.at
    if (length - start < this.wanted) return undefined
    this.bytes = bytes
    this.length = length
    this.wanted = 1
    this.at += this.taken
    for (let item = this.item(); item !== undefined; item = this.item()) {
      const reply = item && this.add(item)
      this.taken = reply === null ? this.at - start : 0
      if (reply !== null) return reply
    }
    this.wanted = Math.max(this.wanted - start, length - start + 1)
    this.at = start
    return undefined
  }

  /** Returns the whole reply if this is its last item. */
  private add(item: Reply): Reply | null {
    const inner = this.open.at(-1)
    if (inner === undefined) return item
    if (inner.reply.items.push(item) < inner.size) return null
    this.open.pop()
    return this.add(inner.reply)
  }

  private line(): string | undefined {
    const { at, bytes, length } = this
    for (let end = at; end + 2 <= length; end++) {
      if (bytes[end] !== CR || bytes[end + 1] !== LF) continue
      this.at = end + 2
      return bytes.latin1Slice(at, end)
    }
    return undefined
  }

  /** Null if an aggregate has begun, whose items follow. */
  private item(): Reply | null | undefined {
    const line = this.line()
    if (line === undefined) return undefined
    const mark = line[0] ?? ''
    const rest = line.slice(1)
    if (scalars[mark]) return { kind: scalars[mark], text: rest }
    if (mark === ':') return { kind: 'integer', text: rest, value: Number(rest) }
    if (mark === '_') return { kind: 'null' }
    if (mark === '#') return { kind: 'boolean', value: rest === 't' }
    if (mark === '$' || mark === '!' || mark === '=') return this.blob(mark, Number(rest))
    if (aggregates[mark]) return this.aggregate(aggregates[mark], Number(rest))
    throw new Error(`not a reply: ${JSON.stringify(line.slice(0, 100))}`)
  }

  private blob(mark: '$' | '!' | '=', length: number): Reply | undefined {
    if (length < 0) return { kind: 'null-bulk' }
    const end = this.at + length
    if (end + 2 > this.length) {
      this.wanted = end + 2
      return undefined
    }
    const text = this.bytes.latin1Slice(this.at, end)
    this.at = end + 2
    if (mark === '=') return { kind: 'verbatim', format: text.slice(0, 3), text: text.slice(4) }
    return { kind: blobs[mark]!, text }
  }

  private aggregate(kind: Aggregate['kind'], count: number): Reply | null {
    if (count < 0) return { kind: 'null-array' }
    const reply: Aggregate = { kind, items: [] }
    if (!(count > 0)) return reply
    this.open.push({ reply, size: kind === 'map' || kind === 'attribute' ? count * 2 : count })
    return null
  }
}

/** `text` in double quotes, with bytes that are not printable ASCII as \xHH. */
export function quoted(text: string): string {
  let out = ''
  for (const char of text) {
    const code = char.charCodeAt(0)
    if (char === '"' || char === '\\') out += `\\${char}`
    else if (char === '\r') out += '\\r'
    else if (char === '\n') out += '\\n'
    else if (code < 32 || code > 126) out += `\\x${code.toString(16).padStart(2, '0')}`
    else out += char
  }
  return `"${out}"`
}

/** A text in the form of conversations: without quotes if that is unambiguous, else quoted. */
export function word(text: string): string {
  return /^[!#-[\]-~][!-[\]-~ ]*(?<! )$/.test(text) && text.length < 1000 ? text : quoted(text)
}

const marks = {
  simple: '+',
  error: '-',
  bulk: '$',
  'blob-error': '!',
  double: ',',
  bignum: '(',
  integer: ':',
}
const heads = { array: '*', set: '~', push: '>', map: '%', attribute: '|' }

/**
 * A reply on one or more lines, similar to the wire but readable: `$text` for a bulk string, `$-1` for a null
 * one.
 */
export function show(reply: Reply): string {
  switch (reply.kind) {
    case 'null':
      return '_'
    case 'null-bulk':
      return '$-1'
    case 'null-array':
      return '*-1'
    case 'boolean':
      return reply.value ? '#t' : '#f'
    case 'verbatim':
      return `=${reply.format}:${word(reply.text)}`
    case 'array':
    case 'set':
    case 'push':
    case 'map':
    case 'attribute': {
      const pairs = reply.kind === 'map' || reply.kind === 'attribute'
      const count = pairs ? reply.items.length / 2 : reply.items.length
      return [`${heads[reply.kind]}${count}`, ...reply.items.map(show)].join('\n')
    }
    default:
      if (reply.kind === 'bulk' && reply.text === '-1') return '$"-1"'
      return marks[reply.kind] + word(reply.text)
  }
}

/** A reply as ordinary values: texts, numbers, null, arrays, Maps; an error becomes an Error. */
export function plain(reply: Reply): unknown {
  switch (reply.kind) {
    case 'null':
    case 'null-bulk':
    case 'null-array':
      return null
    case 'boolean':
    case 'integer':
      return reply.value
    case 'double':
      return Number(reply.text.replace('inf', 'Infinity'))
    case 'error':
    case 'blob-error':
      return new Error(reply.text)
    case 'array':
    case 'set':
    case 'push':
      return reply.items.map(plain)
    case 'map':
    case 'attribute': {
      const items = reply.items.map(plain)
      return new Map(items.flatMap((key, at) => (at % 2 === 0 ? [[key, items[at + 1]]] : [])))
    }
    default:
      return reply.text
  }
}
