/**
 * Whether one position can be chosen from each of some ordered lists, none of them empty, so that at most
 * `slop` other words stand between the first and the last.
 */
type Lists = readonly (readonly number[])[]

/** The chosen positions must also rise from list to list. */
export function areInOrder(lists: Lists, slop: number): boolean {
  if (lists.length < 2) return true
  const cursors = lists.map(() => 0)
  for (const first of lists[0]!) {
    let last = first
    for (let n = 1; n < lists.length; n++) {
      const list = lists[n]!
      while (cursors[n]! < list.length && list[cursors[n]!]! <= last) cursors[n]!++
      if (cursors[n] === list.length) return false
      last = list[cursors[n]!]!
    }
    if (last - first - (lists.length - 1) <= slop) return true
  }
  return false
}

/** In any order. Two lists may choose the same position. */
export function areNear(lists: Lists, slop: number): boolean {
  if (lists.length < 2) return true
  const cursors = lists.map(() => 0)
  for (;;) {
    let [least, first, last] = [0, Number.POSITIVE_INFINITY, 0]
    for (let n = 0; n < lists.length; n++) {
      const position = lists[n]![cursors[n]!]!
      if (position < first) [least, first] = [n, position]
      last = Math.max(last, position)
    }
    if (last - first - (lists.length - 1) <= slop) return true
    if (++cursors[least]! === lists[least]!.length) return false
  }
}
