/**
 * Gives a thread access to another thread's memory by its address. A SharedArrayBuffer would need no
 * addresses, but V8 copies to and from one element by element (64 KiB in 26 us instead of 0.7), and returns
 * its memory to the system only when the garbage collector finds it.
 */
import { loadFfi } from '../../../shared/io/ffi.ts'

/** Valid while the buffer is neither detached nor resized. */
export function addressOf(buffer: ArrayBuffer): bigint {
  return loadFfi().getRawPointer(buffer)
}

/** For `chunksAt`: the address and the length of each buffer. */
export function addressesOf(buffers: readonly ArrayBuffer[]): BigInt64Array {
  return BigInt64Array.from(buffers.flatMap(buffer => [addressOf(buffer), BigInt(buffer.byteLength)]))
}

/** V8 counts each new buffer as allocated memory, and would collect all garbage for every few chunks. */
let known = new Map<bigint, ArrayBuffer>()

/** The arena's chunks at these addresses. They must stay allocated as long as the result is used. */
export function chunksAt(addresses: BigInt64Array): ArrayBuffer[] {
  const { toArrayBuffer } = loadFfi()
  const before = known
  known = new Map()
  for (let i = 0; i < addresses.length; i += 2) {
    const [at, length] = [addresses[i]!, Number(addresses[i + 1])]
    const chunk = before.get(at)
    known.set(at, chunk?.byteLength === length ? chunk : toArrayBuffer(at, length, false))
  }
  return [...known.values()]
}
