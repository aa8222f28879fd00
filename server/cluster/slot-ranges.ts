/** Sets of slots as text: `0-99 200-200`. */
import { SLOT_COUNT } from '../../shared/bytes/key-slot.ts'

/** `slots` must be in ascending order. */
export function formatRanges(slots: readonly number[]): string {
  const ranges: string[] = []
  for (let i = 0, first = 0; i < slots.length; i++) {
    if (slots[i + 1] === slots[i]! + 1) continue
    ranges.push(`${slots[first]}-${slots[i]}`)
    first = i + 1
  }
  return ranges.join(' ')
}

/** Null unless the text is one that `formatRanges` could have made. */
export function parseRanges(text: string): number[] | null {
  const slots: number[] = []
  for (const range of text.split(' ', SLOT_COUNT + 1)) {
    const [, first, last] = /^(\d{1,5})-(\d{1,5})$/.exec(range)?.map(Number) ?? []
    if (first === undefined || last === undefined) return null
    if (first <= (slots.at(-1) ?? -1) || first > last || last >= SLOT_COUNT) return null
    for (let slot = first; slot <= last; slot++) slots.push(slot)
  }
  return slots
}
