/** Makes text from servers and files harmless on a terminal. */

/** Control characters, line separators, and the marks that change the direction of writing. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: they are what it looks for.
const CONTROLS = /[\x00-\x1f\x7f-\x9f\u2028-\u202e\u2066-\u2069]/g

/** The text with each control character as an escape such as `\x1b`, except those in `kept`. */
export function printable(text: string, kept = ''): string {
  return text.replace(CONTROLS, character => {
    if (kept.includes(character)) return character
    const digits = character.charCodeAt(0).toString(16)
    return digits.length > 2 ? `\\u${digits}` : `\\x${digits.padStart(2, '0')}`
  })
}
