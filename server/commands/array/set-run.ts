/** Stores the values of a request at consecutive indexes. */
import type { Args } from '../../../shared/resp/args.ts'
import type { Arrays } from '../../values/array/array.ts'
import { Filler } from '../../values/array/filler.ts'
import { Position } from '../../values/array/position.ts'

const last = new Position()

/** Whether so many elements from a position on all have an index. */
export function fits(first: Position, count: number): boolean {
  return last.set(first).add(count - 1).isIndex
}

/** Stores the arguments from `from` on, and moves `position` past them. */
export function setRun(
  arrays: Arrays,
  position: Position,
  { buf, off, len, argc }: Args,
  from: number,
): void {
  if (from + 1 === argc) {
    arrays.set(position, buf, off[from]!, len[from]!)
    position.add(1)
    return
  }
  const filler = new Filler(arrays)
  for (let i = from; i < argc; i++, position.add(1)) filler.addText(position, buf, off[i]!, len[i]!)
  filler.flush()
}
