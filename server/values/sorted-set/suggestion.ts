/**
 * How a suggestion of FT.SUGADD is a member of a sorted set. All have the score 0, so those that complete one
 * prefix are neighbours.
 *
 *   member   the text in folded case, NUL, the text, NUL, its weight, NUL, its age, NUL, its payload
 */

/** Texts hold UTF-8, as Latin-1. */
export interface Suggestion {
  /** Without a NUL. */
  readonly text: string
  /** A float of 32 bits. */
  readonly weight: number
  /** How many there were when it came, which decides ties. */
  readonly age: number
  readonly payload: string
}

/** Each character stays one. This is stored, so it must not change. */
export function foldedCase(text: string): string {
  const letters = Array.from(
    Buffer.from(text, 'latin1').toString(),
    each => [...each.toLowerCase().toUpperCase().toLowerCase()][0],
  )
  return Buffer.from(letters.join('')).toString('latin1')
}

/** What the member with this text begins with. */
export function headOf(text: string): string {
  return `${foldedCase(text)}\0${text}\0`
}

export function memberOf({ text, weight, age, payload }: Suggestion): string {
  return `${headOf(text)}${weight}\0${age}\0${payload}`
}

/** Null for any other member. */
export function suggestionOf(member: string): Suggestion | null {
  const parts = /^[^\0]+\0([^\0]+)\0([^\0]+)\0(\d+)\0/.exec(member)
  if (parts === null) return null
  return {
    text: parts[1]!,
    weight: Number(parts[2]),
    age: Number(parts[3]),
    payload: member.slice(parts[0].length),
  }
}
