/**
 * The type of JSON documents. In RDB a document is one string: its text in version 3, and CBOR in version 4.
 * We write version 3, which Redis 8.8 and valkey-json read too.
 */
import { kind } from '../paged/kinds.ts'
import type { PagedType, Source } from '../paged/paged-type.ts'
import { type } from '../type-numbers.ts'
import { textOfCbor } from './cbor.ts'
import { JsonError, LOADED_DEPTH_MAX } from './limits.ts'
import { loadLongText, STEP_BYTES } from './load-text.ts'
import { Pages } from './pages.ts'

const AS_TEXT = 3
const AS_CBOR = 4

export const jsonType: PagedType = {
  number: type.module,
  kind: kind.json,
  name: 'ReJSON-RL',
  versions: [AS_TEXT, AS_CBOR],
  *save(blocks, out) {
    const pages = new Pages(blocks).load()
    out.beginString(pages.length)
    for (let page = 0; page < pages.count; page++) {
      out.raw(pages.bytes(page))
      yield
    }
  },
  *load(source) {
    const length = yield* source.beginString()
    try {
      if (source.version === AS_TEXT && length > STEP_BYTES) yield* loadLongText(source, length)
      else loadWhole(source, yield* source.piece(length))
    } catch (error) {
      if (!(error instanceof JsonError)) throw error
      source.fail(error.message.replace(/^ERR /, ''))
    }
  },
}

function loadWhole({ owner, values: { documents }, version }: Source, stored: Uint8Array): void {
  const { parser } = documents
  const text = version === AS_CBOR ? textOfCbor(stored) : stored
  parser.parse(text, 0, text.length, LOADED_DEPTH_MAX)
  documents.store(owner, parser.out, parser.length)
  parser.release()
}
