/** Loads a long document page by page while its text arrives, so that no step takes long. */
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import { viewedBuffer } from '../../../shared/bytes/view.ts'
import type { Source } from '../paged/paged-type.ts'
import { LARGE } from '../value-owner.ts'
import { LOADED_DEPTH_MAX } from './limits.ts'
import { Nesting } from './nesting.ts'
import type { Page } from './pages.ts'
import { PAGE_BYTES, paginate } from './text.ts'

/** The bytes that are taken at a time. */
export const STEP_BYTES: number = 64 * 1024
/**
 * `paginate` needs every string to end. These bytes end an open one, also after a backslash, and open none.
 */
const SENTINEL = latin1Bytes(' \\""')

/**
 * The text is the string of `length` bytes that `source` has begun.
 * @throws JsonError
 */
export function* loadLongText(source: Source, length: number): Generator<void> {
  const { owner, values } = source
  const { documents } = values
  const { parser, pages } = documents
  const nesting = new Nesting()
  let text: Uint8Array = viewedBuffer(0)
  /** The text after the last page. */
  let rest = text
  for (let left = length; left > 0;) {
    // A string that is longer than a step is searched for its end only as often as it doubles.
    const piece = yield* source.piece(Math.min(left, Math.max(STEP_BYTES, rest.length)))
    left -= piece.length
    const size = rest.length + piece.length + SENTINEL.length
    if (text.length < size) text = viewedBuffer(size + 2 * PAGE_BYTES)
    text.set(rest)
    text.set(piece, rest.length)
    text.set(SENTINEL, size - SENTINEL.length)
    const parts = paginate(text.subarray(0, size))
    const last = parts.pop()!
    rest = last.bytes.subarray(0, -SENTINEL.length)
    if (left === 0) parts.push({ bytes: rest, notes: last.notes })
    const checked = parts.map(({ bytes, notes }, n): Page => {
      parser.parsePart(bytes, nesting, left === 0 && n === parts.length - 1, LOADED_DEPTH_MAX)
      return { bytes: parser.take().bytes, notes }
    })
    if (checked.length === 0) continue
    if ((owner.records.meta & LARGE) === 0) pages.create(owner, checked)
    else {
      documents.open(owner)
      pages.append(checked)
    }
  }
  if (!nesting.mayRepeatNames) return
  // No server writes such a text.
  const stored = documents.open(owner)
  parser.parse(stored.slice(0, stored.length), 0, stored.length, LOADED_DEPTH_MAX)
  pages.replace([{ first: 0, end: pages.count, pages: paginate(parser.take().bytes) }])
}
