/**
 * Files that people edit, as editors save them and as web pages paste into them. Text is latin1, one
 * character per byte. The encoding is certain, so it is converted. A non-breaking space or a typographic
 * quote may be part of a password, so it stays, and a message names it.
 */

import { isUtf8 } from 'node:buffer'
import { upperCase } from '../bytes/ascii.ts'
import { fromUtf8, utf8 } from './split-args.ts'

/** Also at the start of later lines, where files were concatenated. */
const BYTE_ORDER_MARKS = /^(?:\xef\xbb\xbf)+/gm

/** The text in UTF-8, without byte order marks, and with a line feed at the end of each line but the last. */
export function plainText(saved: string): string {
  const text = fromWide(saved).replace(BYTE_ORDER_MARKS, '')
  return text.includes('\n') ? text : text.replaceAll('\r', '\n')
}

/** Converts UTF-16 and UTF-32, recognized by a byte order mark or by two ASCII characters at the start. */
function fromWide(saved: string): string {
  const head = saved.slice(0, 8).replace(/[^\0\xfe\xff]/g, 'a')
  if (/^(\xff\xfe\0\0|a\0\0\0a\0\0\0)/.test(head)) return decode(saved, 4, true)
  if (/^(\0\0\xfe\xff|\0\0\0a\0\0\0a)/.test(head)) return decode(saved, 4, false)
  if (/^(\xff\xfe|a\0a\0)/.test(head)) return decode(saved, 2, true)
  return /^(\xfe\xff|\0a\0a)/.test(head) ? decode(saved, 2, false) : saved
}

/** A line that was appended in UTF-8 would become noise; then the text stays, for `unreadableLine`. */
function decode(saved: string, width: 2 | 4, littleEndian: boolean): string {
  const bytes = Buffer.from(saved, 'latin1')
  if (bytes.length % width !== 0 || /[ -~]{8}\r?\n/.test(saved)) return saved
  let text = ''
  for (let at = 0; at < bytes.length; at += width) {
    const code = littleEndian ? bytes.readUIntLE(at, width) : bytes.readUIntBE(at, width)
    if (code > 0x10ffff) return saved
    text += String.fromCodePoint(code)
  }
  return fromUtf8(text)
}

/** Whether a line is blank or a comment. */
export function saysNothing(line: string): boolean {
  return /^[ \t-\r]*(#|$)/.test(line)
}

/** Why a line of `plainText` cannot be read at all; null if it can. */
export function unreadableLine(line: string): string | null {
  if (!/^(\xff\xfe|\xfe\xff)|(\0[ -~]){3}/.test(line)) return null
  return 'This line is in UTF-16, but the file as a whole is not: save all of it as UTF-8'
}

const LOOKALIKES: readonly (readonly [RegExp, string, string])[] = [
  [/[\u00a0\u2007\u202f]/, 'a non-breaking space', 'replace it with an ordinary space'],
  [/[\u2000-\u200a\u205f\u3000]/, 'a typographic space', 'replace it with an ordinary space'],
  [/[\u00ad\u200b-\u200f\u2028-\u202e\u2060\ufeff]/, 'an invisible character', 'delete it'],
  [/[\u2018-\u201f]/, 'a typographic quote', 'replace it with " or \''],
  [/[\u2010-\u2015\u2212]/, 'a typographic dash', 'replace it with -'],
]

/** Names a character of the line that looks like one of ASCII but is not; null if there is none. */
export function lookalikeIn(line: string): string | null {
  if (!/[\x80-\xff]/.test(line)) return null
  const bytes = Buffer.from(line, 'latin1')
  const text = isUtf8(bytes) ? utf8(` ${line}`).slice(1) : new TextDecoder('windows-1252').decode(bytes)
  for (const [pattern, name, remedy] of LOOKALIKES) {
    const found = pattern.exec(text)
    if (found === null) continue
    const code = upperCase(found[0].charCodeAt(0).toString(16)).padStart(4, '0')
    return `Column ${found.index + 1} has ${name} (U+${code}): unless that is intended, ${remedy}`
  }
  return null
}
