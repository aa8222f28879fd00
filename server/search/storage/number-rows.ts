/** Documents in the order of a number. A double takes two words of a row, which compare as it does. */
import type { Blocks } from '../../values/paged/blocks.ts'
import { type Range, Rows, WORD_MAX } from './rows.ts'

const SIGN = 1 << 31
const bits = new DataView(new ArrayBuffer(8))

export interface Interval {
  readonly min: number
  readonly max: number
  readonly excludesMin: boolean
  readonly excludesMax: boolean
}

export function isInside(n: number, { min, max, excludesMin, excludesMax }: Interval): boolean {
  return (excludesMin ? n > min : n >= min) && (excludesMax ? n < max : n <= max)
}

function wordsOf(n: number): [number, number] {
  // The sum makes 0 of -0.
  bits.setFloat64(0, n + 0)
  const [high, low] = [bits.getInt32(0), bits.getInt32(4)]
  return high >= 0 ? [high, low ^ SIGN] : [high ^ WORD_MAX, ~low ^ SIGN]
}

export class NumberRows {
  readonly rows: Rows

  constructor(leaves: Blocks) {
    this.rows = new Rows(leaves, 3)
  }

  add(n: number, id: number): void {
    const [high, low] = wordsOf(n)
    this.rows.insert(high, low, id)
  }

  remove(n: number, id: number): void {
    const [high, low] = wordsOf(n)
    this.rows.remove(high, low, id)
  }

  /** The document with the least number; -1 if there is none. */
  first(): number {
    return this.rows.first()
  }

  range({ min, max, excludesMin, excludesMax }: Interval): Range {
    return {
      rows: this.rows,
      from: [...wordsOf(min), excludesMin ? WORD_MAX : 0],
      to: [...wordsOf(max), excludesMax ? -1 : WORD_MAX],
    }
  }
}
