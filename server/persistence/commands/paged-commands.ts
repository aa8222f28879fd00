/**
 * The commands that recreate a paged value: one RESTORE, or chunks if it is large and the reader knows them.
 */
import { dumpBlocks } from '../../rdb/dump-payload.ts'
import type { EntryHead } from '../../rdb/write/image.ts'
import type { Blocks } from '../../values/paged/blocks.ts'
import { ChunkCommands } from './chunk-commands.ts'
import type { CommandWriter } from './command-writer.ts'

export function restorePayload(writer: CommandWriter, head: EntryHead, payload: Uint8Array): void {
  beginRestore(writer, head, payload.length)
  writer.raw(payload, 0, payload.length)
  writer.end()
}

/** Yields after each piece. The payload is first made only for its length, as far as that matters. */
export function* restoreBlocks(writer: CommandWriter, head: EntryHead, blocks: Blocks): Generator<void> {
  const { chunking } = writer
  const { meta, bytes, keyAt, keyLength } = head
  let total = 0
  for (const _ of dumpBlocks(meta, blocks, (_piece, length) => (total += length))) {
    if (chunking !== null && total > chunking.above) break
    yield
  }
  if (chunking !== null && total > chunking.above) {
    const key = bytes.subarray(keyAt, keyAt + keyLength)
    const chunks = new ChunkCommands(writer, key, chunking.id, chunking.chunkBytes)
    yield* dumpBlocks(meta, blocks, (piece, length) => chunks.add(piece, length))
    chunks.finish()
    return
  }
  beginRestore(writer, head, total)
  yield* dumpBlocks(meta, blocks, (piece, length) => writer.raw(piece, 0, length))
  writer.end()
}

function beginRestore(writer: CommandWriter, head: EntryHead, payloadLength: number): void {
  writer.request(4, 'RESTORE')
  writer.bytes(head.bytes, head.keyAt, head.keyLength)
  writer.integer(0)
  writer.begin(payloadLength)
}
