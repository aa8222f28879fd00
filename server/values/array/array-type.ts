/**
 * The type of arrays. In RDB an array is its number of elements; 0, or 1 and the index that was inserted
 * last; and for each element its index, a tag and its value. The tags are chosen as Redis does, so equal
 * arrays have equal payloads.
 */
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import { defaultLimits } from '../limits.ts'
import type { Blocks } from '../paged/blocks.ts'
import { kind } from '../paged/kinds.ts'
import type { ItemWriter, PagedType } from '../paged/paged-type.ts'
import type { Slice } from '../slice.ts'
import { type } from '../type-numbers.ts'
import { mix, mixSlice } from '../value-digest.ts'
import { Arrays } from './array.ts'
import { form } from './cell.ts'
import { compactDouble } from './compact-double.ts'
import type { Cursor } from './cursor.ts'
import { loadArray } from './load-array.ts'
import { Position } from './position.ts'
import { SHORT_TEXT_MAX, tag } from './tags.ts'

/** Redis keeps integers of 62 bits as such. */
const INTEGER_BITS = 62
/** Saving yields after so many elements or bytes of text. */
const BATCH = 256
const BATCH_BYTES = 65_536
/** An array with more empty positions than this has a digest of its own kind. */
const DIGESTED_GAPS_MAX = 100_000
const GAP = latin1Bytes('(null)')

export const arrayType: PagedType = {
  number: type.array,
  kind: kind.array,
  name: 'array',
  versions: [0],
  native: { rdbType: 28, rdbVersion: 14, encoding: 'sliced-array' },
  save,
  load: loadArray,
  digest,
}

/** A reader that no command uses; the limits only matter to changes. */
function readerOf(blocks: Blocks): Arrays {
  return new Arrays(blocks, defaultLimits)
}

function* save(blocks: Blocks, out: ItemWriter): Generator<void> {
  const arrays = readerOf(blocks)
  const next = arrays.readNext(new Position())
  out.integer(arrays.count)
  out.integer(next.isZero ? 0 : 1)
  if (!next.isZero) out.integer(next.add(-1).value)
  const cursor = arrays.cursor.open(new Position(), Position.highest())
  for (let n = 1; cursor.next(); n++) {
    out.integer(cursor.position.value)
    if (cursor.cell.form === form.block) yield* saveLong(cursor.text(), out)
    else saveShort(cursor, out)
    if (n % BATCH === 0) yield
  }
}

function saveShort(cursor: Cursor, out: ItemWriter): void {
  const { cell } = cursor
  if (cell.form === form.integer || (cell.form === form.wide && isKeptInteger(cell.wide))) {
    out.integer(tag.integer)
    out.signed(cell.form === form.integer ? cell.number : cell.wide)
    return
  }
  const text = cursor.text()
  const double = compactDouble(text)
  if (Number.isNaN(double)) {
    out.integer(text.len > SHORT_TEXT_MAX ? tag.text : tag.shortText)
    out.string(text.bytes, text.off, text.len)
  } else {
    out.integer(tag.double)
    out.double(double)
  }
}

function isKeptInteger(n: bigint): boolean {
  return BigInt.asIntN(INTEGER_BITS, n) === n
}

function* saveLong({ bytes, off, len }: Slice, out: ItemWriter): Generator<void> {
  out.integer(tag.text)
  if (len <= BATCH_BYTES) {
    out.string(bytes, off, len)
    yield
    return
  }
  out.beginString(len)
  for (let at = 0; at < len; at += BATCH_BYTES) {
    out.raw(bytes.subarray(off + at, off + Math.min(len, at + BATCH_BYTES)))
    yield
  }
}

/** Redis adds a word for each empty position, which for a sparse array never ends: then indexes are added. */
function digest(sum: Uint8Array, blocks: Blocks): void {
  const arrays = readerOf(blocks)
  const expected = new Position()
  const addsGaps = arrays.readLength(new Position()).minus(expected) - arrays.count <= DIGESTED_GAPS_MAX
  for (const cursor = arrays.cursor.open(expected, Position.highest()); cursor.next();) {
    const { position } = cursor
    if (addsGaps) for (let gaps = position.minus(expected); gaps > 0; gaps--) mix(sum, GAP)
    else mix(sum, latin1Bytes(String(position.value)))
    mixSlice(sum, cursor.text())
    expected.set(position).add(1)
  }
}
