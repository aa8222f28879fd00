/**
 * The type of Top-K sketches, and their stored form: the shape, the buckets, the heap, and each name with a
 * zero after it. The heap is Redis's memory as it is, with little-endian entries of these bytes:
 *
 *   fingerprint 4 | length of the name 4 | a pointer 8 | count 4 | padding 4
 *
 * The padding of the first entry, which Redis ignores, holds the state of our random numbers.
 */
import type { Blocks } from '../paged/blocks.ts'
import { field, setField } from '../paged/fields.ts'
import { loadFlatArray, saveArray } from '../paged/flat-array.ts'
import { kind } from '../paged/kinds.ts'
import type { ItemWriter, PagedType, Source } from '../paged/paged-type.ts'
import { type } from '../type-numbers.ts'
import { addName, Heap, NO_NAME, nameLength } from './heap.ts'
import { addHeap, addShape, BUCKETS, bucketBytes, DRAWS, STORED_ENTRY_BYTES, shapeOf } from './layout.ts'

const LENGTH_AT = 4
const COUNT_AT = 16
const PADDING_AT = 20
const NAMELESS = new Uint8Array(1)
/** Redis would take a single zero for no name. */
const EMPTY_NAME = new Uint8Array(2)

export const topKType: PagedType = {
  number: type.module,
  kind: kind.topK,
  name: 'TopK-TYPE',
  versions: [0],
  *save(blocks, out) {
    const shape = shapeOf(blocks)
    for (const n of [shape.k, shape.width, shape.depth]) out.integer(n)
    out.double(shape.decay)
    yield* saveArray(blocks, { first: BUCKETS, bytes: bucketBytes(shape) }, out)
    yield* saveHeap(blocks, out)
  },
  *load(source) {
    const shape = yield* source.take(items => ({
      k: items.integer(),
      width: items.integer(),
      depth: items.integer(),
      decay: items.double(),
    }))
    if (!(shape.k > 0 && shape.decay > 0 && shape.decay <= 1)) source.fail('impossible settings')
    addShape(source.values.blocks.createValue(source.owner, kind.topK), shape)
    yield* loadFlatArray(source, bucketBytes(shape), 'a wrong number of buckets')
    yield* loadHeap(source, shape.k)
  },
}

function* saveHeap(blocks: Blocks, out: ItemWriter): Generator<void> {
  const heap = new Heap().open(blocks)
  const entry = Buffer.alloc(STORED_ENTRY_BYTES)
  out.beginString(STORED_ENTRY_BYTES * heap.k)
  for (let i = 0; i < heap.k; i++) {
    entry.writeInt32LE(heap.fingerprint(i))
    entry.writeUInt32LE(heap.name(i) === NO_NAME ? 0 : nameLength(blocks, heap.name(i)), LENGTH_AT)
    entry.writeUInt32LE(heap.count(i), COUNT_AT)
    entry.writeInt32LE(i === 0 ? field(blocks, DRAWS) : 0, PADDING_AT)
    out.raw(entry)
    yield
  }
  for (let i = 0; i < heap.k; i++) {
    const name = heap.name(i)
    out.string(name === NO_NAME ? NAMELESS : nameLength(blocks, name) === 0 ? EMPTY_NAME : blocks.slice(name))
    yield
  }
}

function* loadHeap(source: Source, k: number): Generator<void> {
  const { owner, values } = source
  const entries = Buffer.from(yield* source.take(items => items.string()))
  if (entries.length !== STORED_ENTRY_BYTES * k) source.fail('a heap of a wrong size')
  const { blocks } = values
  addHeap(blocks.openValue(owner), k)
  setField(blocks, DRAWS, entries.readInt32LE(PADDING_AT))
  const heap = new Heap().open(blocks)
  for (let i = 0, at = 0; i < k; i++, at += STORED_ENTRY_BYTES) {
    const stored = yield* source.take(items => items.string())
    if (stored.at(-1) !== 0) source.fail('a name without an end')
    const count = entries.readUInt32LE(at + COUNT_AT)
    // Redis saves a name only up to its first zero.
    const length = Math.min(stored.length - 1, entries.readUInt32LE(at + LENGTH_AT))
    blocks.openValue(owner)
    const name = stored.length === 1 && count === 0 ? NO_NAME : addName(blocks, stored, 0, length)
    heap.set(i, entries.readInt32LE(at), count, name)
  }
}
