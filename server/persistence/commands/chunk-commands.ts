/** Writes a payload of DUMP as RESTORE-CHUNK for each of its chunks, and RESTORE-FINISH. */
import { keySlot } from '../../../shared/bytes/key-slot.ts'
import { latin1, latin1Bytes } from '../../../shared/bytes/text.ts'
import { CHUNK_LISTS } from '../../keyspace/chunk-lists.ts'
import type { CommandWriter } from './command-writer.ts'

/** Takes its receiver about a millisecond at most. */
export const CHUNK_BYTES: number = 64 * 1024
/** Up to this size a payload keeps a running server busy only briefly. */
export const WHOLE_PAYLOAD_MAX: number = 1024 * 1024

const TAG_LETTERS = 5

/** The name of the list for the keys of a slot. `id` tells it from those of other senders. */
export function chunkListOf(slot: number, id: string): string {
  const tag = latin1Bytes('a'.repeat(TAG_LETTERS))
  for (let n = 1; keySlot(tag, 0, TAG_LETTERS) !== slot; n++)
    for (let i = 0; i < TAG_LETTERS; i++) tag[i] = 0x61 + ((n >>> (4 * i)) & 15)
  return `${CHUNK_LISTS}{${latin1(tag)}}:${id}`
}

export class ChunkCommands {
  readonly list: string
  private readonly writer: CommandWriter
  private readonly key: Uint8Array
  private readonly chunk: Uint8Array
  private filled = 0
  private written = 0

  constructor(writer: CommandWriter, key: Uint8Array, id: string, chunkBytes: number = CHUNK_BYTES) {
    this.writer = writer
    this.key = key
    this.list = chunkListOf(keySlot(key, 0, key.length), id)
    this.chunk = new Uint8Array(chunkBytes)
  }

  /** The next bytes of the payload. */
  add(bytes: Uint8Array, length: number): void {
    const { chunk } = this
    for (let at = 0; at < length;) {
      if (this.filled === chunk.length) this.writeChunk()
      const size = Math.min(length - at, chunk.length - this.filled)
      chunk.set(bytes.subarray(at, at + size), this.filled)
      this.filled += size
      at += size
    }
  }

  /** `options` are those of RESTORE-FINISH. */
  finish(...options: string[]): void {
    const { key, writer } = this
    this.writeChunk()
    writer.request(3 + options.length, 'RESTORE-FINISH')
    writer.text(this.list)
    writer.bytes(key, 0, key.length)
    for (const option of options) writer.text(option)
  }

  private writeChunk(): void {
    const { writer } = this
    writer.request(4, 'RESTORE-CHUNK')
    writer.text(this.list)
    writer.integer(this.written++)
    writer.bytes(this.chunk, 0, this.filled)
    this.filled = 0
  }
}
