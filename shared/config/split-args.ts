/**
 * Splits a configuration line into arguments, and quotes an argument so that splitting returns it. The rules
 * are Redis's for redis.conf, inline commands and ACL files.
 *
 * All text of the configuration is latin1: one character per byte of the file, so passwords may contain any
 * bytes. `utf8` decodes names that the file contains in UTF-8.
 */

import { isSpace } from '../bytes/ascii.ts'
import { latin1, latin1Bytes } from '../bytes/text.ts'

const ESCAPES: ReadonlyMap<string, string> = new Map([
  ['n', '\n'],
  ['r', '\r'],
  ['t', '\t'],
  ['b', '\b'],
  ['a', '\x07'],
])

const REVERSE_ESCAPES: ReadonlyMap<string, string> = new Map([
  ['\\', '\\\\'],
  ['"', '\\"'],
  ['\n', '\\n'],
  ['\r', '\\r'],
  ['\t', '\\t'],
  ['\b', '\\b'],
  ['\x07', '\\a'],
])

/** A token of a line: its text, and the position after it. */
interface Token {
  readonly value: string
  readonly next: number
}

/** Continues after an opening `"`; null when the quotes do not match. */
function doubleQuoted(line: string, at: number): Token | null {
  let value = ''
  for (let i = at; i < line.length; i++) {
    const c = line[i]!
    if (c === '"') return { value, next: i + 1 }
    if (c !== '\\' || i + 1 === line.length) {
      value += c
      continue
    }
    const hex = /^x([0-9a-f]{2})/i.exec(line.slice(i + 1, i + 4))
    if (hex !== null) {
      value += String.fromCharCode(Number.parseInt(hex[1]!, 16))
      i += 3
    } else {
      const escaped = line[++i]!
      value += ESCAPES.get(escaped) ?? escaped
    }
  }
  return null
}

/** Continues after an opening `'`; null when the quotes do not match. */
function singleQuoted(line: string, at: number): Token | null {
  let value = ''
  for (let i = at; i < line.length; i++) {
    const c = line[i]!
    if (c === "'") return { value, next: i + 1 }
    if (c === '\\' && line[i + 1] === "'") {
      value += "'"
      i++
    } else value += c
  }
  return null
}

/** Parses one argument from `at`, which must not be a space; null when its quotes do not match. */
function token(line: string, at: number, joins: boolean): Token | null {
  let value = ''
  let i = at
  for (; i < line.length; i++) {
    const c = line[i]!
    if (c === ' ' || c === '\n' || c === '\r' || c === '\t') break
    if (c !== '"' && c !== "'") {
      value += c
      continue
    }
    const rest = c === '"' ? doubleQuoted(line, i + 1) : singleQuoted(line, i + 1)
    if (rest === null) return null
    value += rest.value
    if (rest.next === line.length || isSpace(line[rest.next])) return { value, next: rest.next }
    if (!joins) return null
    i = rest.next - 1
  }
  return { value, next: i }
}

/**
 * The arguments of a line. Inside `"..."` the escapes are `\n`, `\r`, `\t`, `\b`, `\a`, `\xHH`, and `\c` for
 * any other c; inside `'...'` only `\'`. Only a space may come right after a quoted argument. Null when
 * quotes do not match; a line of spaces has no arguments.
 */
export function splitArgs(line: string): string[] | null {
  return split(line, false)
}

/** The same for a line of configuration, where an argument may go on after its quotes, as in Valkey. */
export function splitDirective(line: string): string[] | null {
  return split(line, true)
}

function split(line: string, joins: boolean): string[] | null {
  const args: string[] = []
  const end = line.indexOf('\0')
  const text = end < 0 ? line : line.slice(0, end)
  for (let i = 0; ;) {
    while (isSpace(text[i])) i++
    if (i >= text.length) return args
    const read = token(text, i, joins)
    if (read === null) return null
    args.push(read.value)
    i = read.next
  }
}

/** The argument in double quotes, with every byte escaped that is not printable ASCII. */
export function quoteArg(arg: string): string {
  let quoted = '"'
  for (const c of arg) {
    const code = c.charCodeAt(0)
    const printable = code >= 0x20 && code < 0x7f
    quoted += REVERSE_ESCAPES.get(c) ?? (printable ? c : `\\x${code.toString(16).padStart(2, '0')}`)
  }
  return `${quoted}"`
}

/** The argument unchanged if that is safe, otherwise in quotes. */
export function quoteIfNeeded(arg: string): string {
  return /^[\x21\x23-\x26\x28-\x5b\x5d-\x7e]+$/.test(arg) ? arg : quoteArg(arg)
}

const DECODER = new TextDecoder()
const NOT_ASCII = /[\u0080-\uffff]/

/** Decodes UTF-8 bytes that are stored as a latin1 string: for paths and host names. */
export function utf8(latin1: string): string {
  return NOT_ASCII.test(latin1) ? DECODER.decode(latin1Bytes(latin1)) : latin1
}

/** Encodes a JavaScript string in UTF-8, as a latin1 string. */
export function fromUtf8(text: string): string {
  return NOT_ASCII.test(text) ? latin1(new TextEncoder().encode(text)) : text
}
