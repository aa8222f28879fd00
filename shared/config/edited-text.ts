/**
 * Files that people edit, as editors save them and as web pages paste into them. Text is latin1, one
 * character per byte. A non-breaking space or a typographic quote may be part of a password, so it
 * stays, and a message names it.
 */

import { upperCase } from '../bytes/ascii.ts'

/** Also at the start of later lines, where files were concatenated. */
const BYTE_ORDER_MARKS = /^(?:\xef\xbb\xbf)+/gm

/** The text without UTF-8's byte order marks, and with a line feed at the end of each line but the last. */
export function plainText(saved: string): string {
  const text = saved.replace(BYTE_ORDER_MARKS, '')
  return text.includes('\n') ? text : text.replaceAll('\r', '\n')
}

/** Whether a line is blank or a comment. */
export function saysNothing(line: string): boolean {
  return /^[ \t-\r]*(#|$)/.test(line)
}

/** Why a line or a file cannot be read at all; null if it can. */
export function unreadableText(text: string): string | null {
  return /^(\xff\xfe|\xfe\xff)|(\0{1,3}[ -~]){3}/.test(text)
    ? 'This is UTF-16 or UTF-32: save the file as UTF-8'
    : null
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
  const text = Buffer.from(line, 'latin1').toString()
  for (const [pattern, name, remedy] of LOOKALIKES) {
    const found = pattern.exec(text)
    if (found === null) continue
    const code = upperCase(found[0].charCodeAt(0).toString(16)).padStart(4, '0')
    return `Column ${found.index + 1} has ${name} (U+${code}): unless that is intended, ${remedy}`
  }
  return null
}
