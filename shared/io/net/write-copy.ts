/** Hands Node's stream a copy of bytes, so that the caller keeps its buffer. */
import type { Socket } from 'node:net'
import { free } from '../../bytes/spare-buffers.ts'

/** A shorter copy that leaves at once is taken from Node's pool. */
const POOLED_BYTES = 4096

/** Calls `done` when the stream has written them, or has failed. */
export function writeCopy(socket: Socket, bytes: Uint8Array, done?: () => void): void {
  const isPooled = bytes.length < POOLED_BYTES && socket.writableLength === 0
  const copy = isPooled ? Buffer.allocUnsafe(bytes.length) : Buffer.allocUnsafeSlow(bytes.length)
  copy.set(bytes)
  if (isPooled) return void socket.write(copy, done)
  socket.write(copy, () => {
    // A large reply consists of many such copies.
    free(copy)
    done?.()
  })
}
