/** A `ServerRoom` with the commands of JSON and search, whose replies are plain values. */
import { jsonCommands } from '../../../../server/commands/json/index.ts'
import { searchCommands } from '../../../../server/commands/search/index.ts'
import { ReplyReader } from '../../../support/reply.ts'
import { ServerRoom } from '../server-room.ts'

/** Texts hold bytes. Errors begin with `-`, and maps are objects. */
function plainOf(reply) {
  if (reply.kind === 'error') return `-${reply.text}`
  if (reply.kind === 'double') return Number(reply.text)
  if (reply.items === undefined) return reply.value ?? reply.text ?? null
  const items = reply.items.map(plainOf)
  return reply.kind === 'map' ? objectOf(items) : items
}

export function objectOf(pairs) {
  return Object.fromEntries(pairs.flatMap((name, n) => (n % 2 === 0 ? [[name, pairs[n + 1]]] : [])))
}

/** Undefined for no reply. */
export function parsed(raw: string) {
  const reply = new ReplyReader().read(Buffer.from(raw, 'latin1'), raw.length)
  return reply === undefined ? undefined : plainOf(reply)
}

export function utf8(text: string): string {
  return Buffer.from(text).toString('latin1')
}

export function floats(...numbers: number[]): string {
  return Buffer.from(Float32Array.from(numbers).buffer).toString('latin1')
}

export class SearchRoom extends ServerRoom {
  constructor(options: Record<string, string> = {}) {
    super(options, [...jsonCommands, ...searchCommands])
  }

  /** A line of words, and further arguments that may have blanks. */
  ask(line: string, ...more: string[]) {
    return parsed(this.raw([...line.split(' '), ...more]))
  }

  /** Each must succeed. */
  load(...requests: (string | string[])[]): this {
    for (const request of requests) {
      const reply = this.ask(...([request].flat() as [string]))
      if (String(reply).startsWith('-')) throw new Error(`${request}: ${reply}`)
    }
    return this
  }

  /** The keys that a query of the index `i` finds, in their order and with blanks between; or the error. */
  find(query: string, ...options: string[]): string {
    const reply = this.ask(
      'FT.SEARCH i',
      query,
      'NOCONTENT',
      'DIALECT',
      '2',
      'LIMIT',
      '0',
      '10000',
      ...options,
    )
    return typeof reply === 'string' ? reply : reply.slice(1).join(' ')
  }

  /** `find`, in the order of the keys. */
  found(query: string, ...options: string[]): string {
    const reply = this.find(query, ...options)
    return reply.startsWith('-') ? reply : reply.split(' ').sort().join(' ')
  }

  info(name = 'i') {
    return objectOf(this.ask(`FT.INFO ${name}`))
  }
}
