/** Builds an array from its stored form (`array-type.ts`), a batch of elements at a time. */
import { copyBytes } from '../../../shared/bytes/copy.ts'
import { viewedBuffer } from '../../../shared/bytes/view.ts'
import type { ItemReader, Source } from '../paged/paged-type.ts'
import { Slice } from '../slice.ts'
import { CELL_BYTES_MAX } from './cell.ts'
import { spellDouble } from './compact-double.ts'
import { Filler } from './filler.ts'
import { PAGE_SIZE } from './page.ts'
import { Position } from './position.ts'
import { SHORT_TEXT_MAX, tag } from './tags.ts'

/** An element that was read: an integer, or else a text. */
class Element {
  readonly position = new Position()
  readonly text = new Slice()
  integer: bigint | null = null
}

/** Each batch is stored as soon as it is read, so all loads share these. */
const batch = Array.from({ length: PAGE_SIZE }, () => new Element())
const texts = viewedBuffer(PAGE_SIZE * CELL_BYTES_MAX)

export function* loadArray(source: Source): Generator<void> {
  const { owner, values } = source
  const { count, next } = yield* source.take(items => readHead(source, items))
  const arrays = values.arrays.create()
  arrays.blocks.giveTo(owner)
  arrays.setNext(next)
  const filler = new Filler(arrays)
  for (let left = count; left > 0;) {
    const read = yield* source.take(items => readBatch(source, items, left))
    arrays.open(owner)
    for (let i = 0; i < read; i++) {
      const { position, integer, text } = batch[i]!
      if (integer === null) filler.addText(position, text.bytes, text.off, text.len)
      else filler.addInteger(position, integer)
      // A long text must not keep its memory alive.
      text.bytes = texts
    }
    filler.flush()
    left -= read
  }
}

function readHead(source: Source, items: ItemReader): { count: number; next: Position } {
  const count = items.integer()
  if (count === 0) source.fail('no elements')
  const hasInserted = items.integer()
  if (hasInserted > 1) source.fail(`the flag ${hasInserted} before the position of ARINSERT`)
  const next = hasInserted === 0 ? 0n : BigInt.asUintN(64, items.integer64() + 1n)
  return { count, next: new Position().setBigInt(next) }
}

/**
 * Reads up to `most` elements, and returns their number. A long text stays in place, so it ends the batch.
 */
function readBatch(source: Source, items: ItemReader, most: number): number {
  const count = Math.min(most, PAGE_SIZE)
  for (let i = 0; i < count; i++) {
    const element = batch[i]!
    const { position, text } = element
    const index = items.integer64()
    const rough = Number(index)
    if (Number.isSafeInteger(rough)) position.setNumber(rough)
    else if (!position.setBigInt(index).isIndex) source.fail(`the index ${index}`)
    const its = items.integer()
    element.integer = its === tag.integer ? items.signed() : null
    if (its === tag.integer) continue
    if (its === tag.double) spellDouble(items.double(), text)
    else if (its === tag.text || its === tag.shortText) items.stringInto(text)
    else source.fail(`the unknown tag ${its}`)
    if (its === tag.shortText && text.len > SHORT_TEXT_MAX) source.fail(`a short text of ${text.len} bytes`)
    if (text.len > CELL_BYTES_MAX) return i + 1
    copyBytes(text.bytes, text.off, texts, i * CELL_BYTES_MAX, text.len)
    text.set(texts, i * CELL_BYTES_MAX, text.len)
  }
  return count
}
