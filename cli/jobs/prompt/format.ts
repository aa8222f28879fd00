/** Replies in the forms of redis-cli. Text holds bytes, one per character. */
import { quoteArg } from '../../../shared/config/split-args.ts'
import { type Reply, textOf } from '../../core/connect/session.ts'

const EMPTY = { array: 'array', set: 'set', map: 'hash', push: 'push', attribute: 'hash' } as const
const MARKS = { array: ')', set: '~', map: '#', push: ')', attribute: '|' } as const

/** For people: with types, quotes and numbered items. */
export function formatted(reply: Reply, indent = ''): string {
  const text = textOf(reply)
  switch (reply.kind) {
    case 'status':
    case 'verbatim':
      return text
    case 'bulk':
      return quoteArg(text)
    case 'null':
      return '(nil)'
    case 'boolean':
      return text === 't' ? '(true)' : '(false)'
    case 'big':
      return `(big number) ${text}`
    case 'error':
    case 'integer':
    case 'double':
      return `(${reply.kind}) ${text}`
  }
  const { kind, items } = reply
  if (items.length === 0) return `(empty ${EMPTY[kind]})`
  const entries = kind === 'map' ? pairsOf(items) : items.map(item => [item])
  const width = String(entries.length).length
  const inner = indent + ' '.repeat(width + 2)
  const shown = (item: Reply, at: number) => {
    if (at === 0) return formatted(item, inner)
    return ` => ${isMultiline(item) ? `\n${inner}` : ''}${formatted(item, inner)}`
  }
  return entries
    .map((entry, at) => `${String(at + 1).padStart(width)}${MARKS[kind]} ${entry.map(shown).join('')}`)
    .join(`\n${indent}`)
}

function isMultiline(reply: Reply): boolean {
  if (!('items' in reply) || reply.items.length === 0) return false
  return reply.items.length > (reply.kind === 'map' ? 2 : 1) || isMultiline(reply.items.at(-1)!)
}

/** For scripts: the bytes as they are, one item to a line. */
export function raw(reply: Reply): string {
  if (reply.kind === 'boolean') return formatted(reply)
  if (reply.kind === 'error') return `${textOf(reply)}\n`
  if (!('items' in reply)) return textOf(reply)
  const lines = reply.kind === 'map' ? pairsOf(reply.items) : reply.items.map(item => [item])
  return lines.map(line => line.map(raw).join(' ')).join('\n')
}

export function csv(reply: Reply): string {
  if ('items' in reply) return reply.items.map(csv).join(',')
  const text = textOf(reply)
  if (reply.kind === 'error') return `ERROR,${quoteArg(text)}`
  if (reply.kind === 'null') return 'NULL'
  if (reply.kind === 'boolean') return String(text === 't')
  return ['integer', 'double', 'big'].includes(reply.kind) ? text : quoteArg(text)
}

/** Strings are taken for UTF-8. An error is `{"error": ...}`, so that the output is always JSON. */
export function json(reply: Reply): string {
  if ('items' in reply) {
    if (reply.kind !== 'map') return `[${reply.items.map(json).join(',')}]`
    const members = pairsOf(reply.items).map(([key, value]) => `${jsonString(raw(key))}:${json(value)}`)
    return `{${members.join(',')}}`
  }
  const text = textOf(reply)
  if (reply.kind === 'error') return `{"error":${jsonString(text)}}`
  if (reply.kind === 'null') return 'null'
  if (reply.kind === 'boolean') return String(text === 't')
  const isNumber = ['integer', 'double', 'big'].includes(reply.kind) && /^-?\d[\d.e+-]*$/.test(text)
  return isNumber ? text : jsonString(text)
}

function jsonString(text: string): string {
  return Buffer.from(JSON.stringify(Buffer.from(text, 'latin1').toString())).latin1Slice()
}

function pairsOf(items: readonly Reply[]): [Reply, Reply][] {
  return items.flatMap((item, at): [Reply, Reply][] => (at % 2 === 0 ? [[item, items[at + 1]!]] : []))
}
