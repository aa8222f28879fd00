/** How the debugger shows values and the replies of commands. Long ones end early. */
import type { CommandReply } from '../redis/host.ts'
import { formatGeneral } from '../runtime/number-text.ts'
import { Table } from '../runtime/table.ts'
import { textOf } from '../runtime/text-builder.ts'
import { addressOf, type Value } from '../runtime/values.ts'

/** The most bytes of one line, even with `maxlen 0`. */
export const LINE_MAX = 1024 * 1024
const DEPTH_MAX = 10
const ESCAPES = new Map([...'\\"\n\r\t\x07\b'].map((c, i) => [c, '\\"nrtab'[i]]))
const BRACKETS: Record<string, string> = { '*': '[]', '~': '~()', '%': '{}' }

function quoted(text: string): string {
  const escaped = (c: string): string =>
    `\\${ESCAPES.get(c) ?? `x${c.charCodeAt(0).toString(16).padStart(2, '0')}`}`
  return `"${text.slice(0, LINE_MAX).replace(/[^ !#-[\]-~]/g, escaped)}"`
}

export function displayValue(root: Value): string {
  let room = LINE_MAX
  function entries(table: Table, depth: number): string {
    const isList = table.advance(0) === 0 || countOf(table) === table.firstBorder()
    const parts: string[] = []
    for (let at = table.advance(0); at !== 0 && room > 0; at = table.advance(at)) {
      const key = isList ? '' : `[${display(table.keyAt(at), depth)}]=`
      parts.push(key + display(table.valueAt(at), depth))
    }
    return `{${parts.join('; ')}}`
  }
  function display(value: Value, depth: number): string {
    room -= 2 + (typeof value === 'string' ? value.length : 0)
    if (depth === DEPTH_MAX) return '<max recursion level reached! Nested table?>'
    if (typeof value === 'string') return quoted(value)
    if (typeof value === 'number') return formatGeneral(value, 6)
    if (value === null || typeof value === 'boolean') return String(value ?? 'nil')
    return value instanceof Table ? entries(value, depth + 1) : `"${value.type}@${addressOf(value)}"`
  }
  return display(root, 0)
}

function countOf(table: Table): number {
  let count = 0
  for (let at = table.advance(0); at !== 0 && count < LINE_MAX; at = table.advance(at)) count++
  return count
}

export function displayReply({ bytes, length }: CommandReply): string {
  const text = textOf(bytes, 0, Math.max(0, Math.min(length, LINE_MAX)))
  let at = 0
  function next(): string {
    const end = text.indexOf('\r\n', at)
    const [type, line] = [text.charAt(at), text.slice(at + 1, end)]
    at = end < 0 ? text.length : end + 2
    if (type === '+' || type === '-') return quoted(type + line)
    if (type === ':' || type === '(') return line
    if (type === ',') return `(double) ${line}`
    if (type === '#') return line === 't' ? '#true' : '#false'
    if (type === '_') return '(null)'
    if (line === '-1') return 'NULL'
    const brackets = BRACKETS[type]
    if (brackets === undefined) {
      at += Number(line) + 2
      return quoted(text.slice(end + 2, at - 2))
    }
    const parts: string[] = []
    while (parts.length < Number(line) && at < text.length)
      parts.push(type === '%' ? `${next()} => ${next()}` : next())
    return brackets.slice(0, -1) + parts.join(',') + brackets.at(-1)
  }
  return next()
}
