/** Stores and changes documents: a short text is the value of its record, and a long one is paged. */
import { copyBytes } from '../../../shared/bytes/copy.ts'
import type { Blocks } from '../paged/blocks.ts'
import { LARGE, type ValueOwner } from '../value-owner.ts'
import { COMMA } from './characters.ts'
import { Output } from './output.ts'
import { Pages, type Replacement } from './pages.ts'
import { JsonParser } from './parse.ts'
import { JsonText, PAGE_BYTES, paginate } from './text.ts'

export const PACKED_MAX: number = 3 * PAGE_BYTES
/** A shorter page is joined with a neighbour that changes. */
const PAGE_MIN = PAGE_BYTES / 4

/** `bytes` take the place of the text between two positions. */
export interface Edit {
  readonly from: number
  readonly to: number
  readonly bytes: Uint8Array
}

export const NO_BYTES: Uint8Array = Buffer.alloc(0)

/** In order, and without those that lie in a part which another one replaces. */
export function outermost(edits: readonly Edit[]): Edit[] {
  let end = 0
  const sorted = edits.toSorted((a, b) => a.from - b.from || a.to - b.to)
  return sorted.filter(({ from, to }) => {
    if (from < end) return false
    end = to
    return true
  })
}

/** The edits that remove these elements or members, each with a comma. None may lie in another. */
export function removals(text: JsonText, sorted: readonly { from: number; to: number }[]): Edit[] {
  const edits: Edit[] = []
  for (let n = 0; n < sorted.length; n++) {
    let { from, to } = sorted[n]!
    while (sorted[n + 1]?.from === to + 1 && text.byte(to) === COMMA) to = sorted[++n]!.to
    if (text.byte(to) === COMMA) to++
    else if (text.byte(from - 1) === COMMA) from--
    edits.push({ from, to, bytes: NO_BYTES })
  }
  return edits
}

/** A flyweight. */
export class Documents {
  readonly text = new JsonText()
  readonly parser = new JsonParser()
  readonly pages: Pages

  constructor(blocks: Blocks) {
    this.pages = new Pages(blocks)
  }

  open(owner: ValueOwner): JsonText {
    const { meta, valueBytes, valueAt, valueLength } = owner.records
    this.text.work = Infinity
    if ((meta & LARGE) === 0) return this.text.showBytes(valueBytes, valueAt, valueLength)
    this.pages.blocks.openValue(owner)
    return this.text.showPages(this.pages.load())
  }

  /** Makes `bytes[0, length)` the value of a record that is not LARGE. */
  store(owner: ValueOwner, bytes: Uint8Array, length: number): void {
    if (length > PACKED_MAX) {
      this.pages.create(owner, paginate(bytes.subarray(0, length)))
      return
    }
    const { records } = owner
    if (records.valueLength !== length) owner.resizeValue(length)
    copyBytes(bytes, 0, records.valueBytes, records.valueAt, length)
  }

  /** Makes the edits, which come from `outermost`. A paged document gets new pages only where they are. */
  change(owner: ValueOwner, edits: readonly Edit[]): void {
    const { length } = this.open(owner)
    if ((owner.records.meta & LARGE) === 0) {
      const bytes = this.edited(0, length, edits)
      this.store(owner, bytes, bytes.length)
      return
    }
    const { pages } = this
    const replacements: Replacement[] = []
    for (let n = 0, end = 0; n < edits.length;) {
      const began = n
      let first = pages.find(edits[n]!.from)
      if (first > end && pages.size(first - 1) < PAGE_MIN) first--
      // The page at an edit's end keeps its last byte, the comma.
      do {
        end = Math.max(end, pages.find(edits[n]!.to) + 1)
        if (end < pages.count && pages.size(end) < PAGE_MIN) end++
      } while (++n < edits.length && pages.find(edits[n]!.from) < end)
      const to = pages.start(end - 1) + pages.size(end - 1)
      replacements.push({
        first,
        end,
        pages: paginate(this.edited(pages.start(first), to, edits.slice(began, n))),
      })
    }
    pages.replace(replacements)
  }

  private edited(from: number, to: number, edits: readonly Edit[]): Uint8Array {
    const out = new Output(to - from + growthOf(edits))
    let at = from
    for (const edit of edits) {
      out.copy(this.text, at, edit.from)
      out.add(edit.bytes)
      at = edit.to
    }
    out.copy(this.text, at, to)
    return out.bytes
  }
}

/** By how many bytes the edits make a text longer. */
export function growthOf(edits: readonly Edit[]): number {
  return edits.reduce((sum, { from, to, bytes }) => sum + bytes.length - (to - from), 0)
}
