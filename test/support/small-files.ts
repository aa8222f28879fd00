/* What happens to small text files: damage, and edits on purpose. Texts are Latin-1. */

/** As an operator prepares a file for an edit. */
export function unstamped(text: string): string {
  return text.replace(/crc32:\d+:\w+/, '')
}

export function flipped(text: string, at: number, bit = 0): string {
  return text.slice(0, at) + String.fromCharCode(text.charCodeAt(at) ^ (1 << bit)) + text.slice(at + 1)
}

/** Each flip of one bit, each lost tail, and a block of zeros at each place. */
export function* damagesOf(text: string): Generator<string> {
  for (let at = 0; at < text.length; at++) {
    for (let bit = 0; bit < 8; bit++) yield flipped(text, at, bit)
    yield text.slice(0, at)
    yield (text.slice(0, at) + '\0'.repeat(64) + text.slice(at + 64)).slice(0, text.length)
  }
}
