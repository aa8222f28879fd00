/**
 * The chunks of SCANDUMP and LOADCHUNK after the header. A filter's layers count as one run of bytes, and a
 * cursor is 1 + the offset at which a chunk ends.
 */
import type { ReplyWriter } from '../../../shared/resp/reply-writer.ts'
import type { Blocks } from '../../values/paged/blocks.ts'
import { type FlatArray, piecesOf } from '../../values/paged/flat-array.ts'

/** The cursor of the header. */
export const AFTER_HEADER = 1
const CHUNK_BYTES = 16 * 2 ** 20

interface Place {
  readonly first: number
  readonly offset: number
  /** Bytes up to the end of the layer. */
  readonly left: number
}

/** Where the chunk after a cursor begins; null if that is in no layer. */
export function placeAfter(layers: readonly FlatArray[], cursor: number): Place | null {
  let offset = cursor - AFTER_HEADER
  for (const { first, bytes } of layers) {
    if (offset >= 0 && offset < bytes) return { first, offset, left: bytes - offset }
    offset -= bytes
  }
  return null
}

export function replyHeader(reply: ReplyWriter, header: Uint8Array): void {
  reply.array(2)
  reply.integer(AFTER_HEADER)
  reply.bulkBytes(header)
}

export function replyChunk(reply: ReplyWriter, blocks: Blocks, cursor: number, place: Place): void {
  const length = Math.min(place.left, CHUNK_BYTES)
  reply.array(2)
  reply.integer(cursor + length)
  reply.beginBulk(length)
  for (const piece of piecesOf(blocks, place.first, place.offset, place.offset + length)) reply.raw(piece)
  reply.endBulk()
}

export function bytesIn(layers: readonly { readonly bytes: number }[]): number {
  return layers.reduce((sum, { bytes }) => sum + bytes, 0)
}
