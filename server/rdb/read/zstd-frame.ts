/**
 * Reads a frame of Zstandard: finds its blocks, and has Node's library expand them and compare the checksum.
 * Node's public functions either work on another thread or hold the whole result in memory, so this calls the
 * handle that they are built on.
 */
import { createZstdDecompress } from 'node:zlib'
import type { Frame, Unpacked } from './frame.ts'

const MAGIC = 0xfd2fb528
const flag = { singleSegment: 0x20, contentSum: 0x04 }
/** The type of a block that repeats one byte. */
const RUN = 1
const BLOCK_MAX = 128 * 1024

type Span = [bytes: Uint8Array, off: number, len: number]

interface Internals {
  readonly _handle: {
    onerror(message: string): void
    writeSync(...flushFromTo: [number, ...Span, ...Span]): void
    close(): void
  }
  /** What is left of the two spans after a write. */
  readonly _writeState: readonly [room: number, unread: number]
}

export function* zstdFrame(out: Unpacked): Frame {
  const { _handle: handle, _writeState: left } = createZstdDecompress() as unknown as Internals
  const contents = Buffer.allocUnsafe(BLOCK_MAX)
  let failure: string | null = null
  handle.onerror = message => {
    failure = message
  }
  function expand(bytes: Buffer): Buffer {
    for (let [room, unread] = [1, bytes.length]; room === 0 || unread > 0; [room, unread] = left) {
      handle.writeSync(0, bytes, bytes.length - unread, unread, contents, 0, BLOCK_MAX)
      if (failure !== null) out.fail(`an error of Zstandard (${failure})`)
      out.take(contents.subarray(0, BLOCK_MAX - left[0]))
    }
    return bytes
  }
  try {
    const head = expand(yield 5)
    if (head.readUInt32LE() !== MAGIC) out.fail('no frame of Zstandard')
    expand(yield restOfHeader(head[4]!))
    for (let isLast = false; !isLast;) {
      const word = expand(yield 3).readUIntLE(0, 3)
      isLast = (word & 1) !== 0
      expand(yield ((word >>> 1) & 3) === RUN ? 1 : word >>> 3)
    }
    if ((head[4]! & flag.contentSum) !== 0) expand(yield 4)
  } finally {
    handle.close()
  }
}

/** The bytes that give the size of the window, the dictionary and the size of the contents. */
function restOfHeader(flags: number): number {
  const single = (flags & flag.singleSegment) === 0 ? 0 : 1
  return 1 - single + [0, 1, 2, 4][flags & 3]! + [single, 2, 4, 8][flags >>> 6]!
}
