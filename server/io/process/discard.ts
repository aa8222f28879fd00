/** Frees a buffer of some hundred KiB for good. */
import { returnPages } from '../../../shared/io/libc.ts'

/**
 * Detaches `memory` and returns its pages to the system, in about 0.1 ms per MiB. The C library keeps freed
 * blocks of this size for later, so a burst of them would stay resident for the life of the process.
 * No write to a socket or file may still refer to it.
 */
export function discard(memory: ArrayBuffer): void {
  returnPages(new Uint8Array(memory))
  memory.transfer(0)
}
