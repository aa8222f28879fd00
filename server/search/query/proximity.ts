/**
 * Whether one position can be chosen from each of some ordered lists, none of them empty, so that at most
 * `slop` other words stand between the first and the last.
 */
type Lists = readonly (readonly number[])[]

/** For each list, how far it has been read. */
const cursors: number[] = []

/** The chosen positions must also rise from list to list, by at least `step`. */
export function areInOrder(lists: Lists, slop: number, step: 0 | 1): boolean {
  if (lists.length < 2) return true
  for (let n = 0; n < lists.length; n++) cursors[n] = 0
  for (const first of lists[0]!) {
    let last = first
    for (let n = 1; n < lists.length; n++) {
      const list = lists[n]!
      while (cursors[n]! < list.length && list[cursors[n]!]! < last + step) cursors[n]!++
      if (cursors[n] === list.length) return false
      last = list[cursors[n]!]!
    }
    if (last - first - (lists.length - 1) <= slop) return true
  }
  return false
}

/** In any order. Some lists may choose the same position, but not all. */
export function areNear(lists: Lists, slop: number): boolean {
  if (lists.length < 2) return true
  for (let n = 0; n < lists.length; n++) cursors[n] = 0
  for (;;) {
    let [least, first, last] = [0, Number.POSITIVE_INFINITY, 0]
    for (let n = 0; n < lists.length; n++) {
      const position = lists[n]![cursors[n]!]!
      if (position < first) [least, first] = [n, position]
      last = Math.max(last, position)
    }
    if (last > first && last - first - (lists.length - 1) <= slop) return true
    if (++cursors[least]! === lists[least]!.length) return false
  }
}

export function merged(lists: Lists): readonly number[] | null {
  return lists.length <= 1 ? (lists[0] ?? null) : [...new Set(lists.flat())].sort((a, b) => a - b)
}

/** The least distance between positions of two lists; but the first that is at most 1. */
export function gapBetween(a: readonly number[], b: readonly number[]): number {
  let gap = Number.POSITIVE_INFINITY
  for (let i = 0, k = 0; gap > 1 && i < a.length && k < b.length;) {
    gap = Math.min(gap, Math.abs(a[i]! - b[k]!))
    if (a[i]! < b[k]!) i++
    else k++
  }
  return gap
}
