// Every arena behaves as if its first 16 GiB were taken, so that all its references are negative.
import assert from 'node:assert'
import { Arena } from '../../server/memory/arena.ts'
import { segmentIndex } from '../../server/memory/reference.ts'
import { Segments } from '../../server/memory/segments.ts'

const FIRST_NEGATIVE = segmentIndex(1 << 31)
/** So many numbers are handed out downwards, because each higher one would copy the arena's long tables. */
const DESCENDING = 64

const isHigh = (): boolean => new Arena().alloc(8) < 0

// This runs before each file, and the files share their modules.
if (!isHigh()) {
  const { install } = Segments.prototype
  Segments.prototype.install = function (...args) {
    if (this.bytes.length === 1) {
      for (const table of [this.bytes, this.views, this.words, this.doubles]) {
        table.length = FIRST_NEGATIVE + DESCENDING
        table.fill(table[0])
      }
      for (let n = 0; n < DESCENDING; n++) this.emptyNumbers.push(FIRST_NEGATIVE + n)
    }
    return install.apply(this, args)
  }
}
assert(isHigh())
