/** Splits rules into words: a selector in parentheses may extend over several of them. */

/** Names and patterns are written without quotes, so they cannot contain white space or NUL. */
export function isOneWord(text: string): boolean {
  return !/[ \t-\r\0]/.test(text)
}

/** Joins the words of each selector; returns the word at which an unclosed one begins. */
export function joinSelectors(words: readonly string[]): string[] | { readonly unmatched: string } {
  const joined: string[] = []
  for (let at = 0; at < words.length;) {
    const end = words[at]!.startsWith('(') ? selectorEnd(words, at) : at + 1
    if (end < 0) return { unmatched: words[at]! }
    joined.push(words.slice(at, end).join(' '))
    at = end
  }
  return joined
}

/**
 * The index after the last word of the selector that begins at `start`, or -1. That is the first word that
 * ends in `)`, except in a selector as ACL SAVE writes it, where patterns may end in `)` too: it has `+@all`
 * or `-@all`, ends with a rule about commands, and only selectors follow it.
 */
function selectorEnd(words: readonly string[], start: number): number {
  let next = start + 1
  while (next < words.length && !words[next]!.startsWith('(')) next++
  const run = words.slice(start, next)
  if (/^[+-].*\)$/.test(run.at(-1)!) && run.some(word => /^[+-]@all\)?$/.test(word))) return next
  for (let at = start; at < words.length; at++) if (words[at]!.endsWith(')')) return at + 1
  return -1
}

/** A line of ACL LIST in a form that does not depend on the order in which passwords were added. */
export function comparable(line: string): string {
  return line.replace(/( #[0-9a-f]{64})+/, hashes => hashes.split(' ').sort().join(' '))
}
