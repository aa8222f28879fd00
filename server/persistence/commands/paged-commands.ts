/** The commands that recreate a paged value: one RESTORE. */
import { dumpBlocks } from '../../rdb/dump-payload.ts'
import type { EntryHead } from '../../rdb/write/image.ts'
import type { Blocks } from '../../values/paged/blocks.ts'
import type { CommandWriter } from './command-writer.ts'

export function restorePayload(writer: CommandWriter, head: EntryHead, payload: Uint8Array): void {
  beginRestore(writer, head, payload.length)
  writer.raw(payload, 0, payload.length)
  writer.end()
}

/** Yields after each piece. The payload is made twice, because its length precedes it. */
export function* restoreBlocks(writer: CommandWriter, head: EntryHead, blocks: Blocks): Generator<void> {
  let total = 0
  yield* dumpBlocks(head.meta, blocks, (_chunk, length) => (total += length))
  beginRestore(writer, head, total)
  yield* dumpBlocks(head.meta, blocks, (chunk, length) => writer.raw(chunk, 0, length))
  writer.end()
}

function beginRestore(writer: CommandWriter, head: EntryHead, payloadLength: number): void {
  writer.request(4, 'RESTORE')
  writer.bytes(head.bytes, head.keyAt, head.keyLength)
  writer.integer(0)
  writer.begin(payloadLength)
}
