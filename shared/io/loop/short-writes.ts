/** Writes of a few bytes by bare calls, which take a copy of them from a buffer of their own. */
import { copyBytes } from '../../bytes/copy.ts'
import { viewedBuffer } from '../../bytes/view.ts'
import { loadFfi } from '../ffi.ts'
import type { Calls } from './bare-calls.ts'

/** Copying more bytes costs more than the call saves. */
export const SHORT_WRITE = 8192
const IPPROTO_TCP = 6
const TCP_CORK = 3
const ON = viewedBuffer(4).fill(1)

type Writes = Calls<{
  send: ['i32', 'u64', 'i32', 'i32']
  setsockopt: ['i32', 'i32', 'i32', 'u64', 'i32']
  write: ['i32', 'u64', 'i32']
  pwrite: ['i32', 'u64', 'i32', 'u64']
}>

/** Each write takes up to `SHORT_WRITE` bytes, and returns how many were written, or -1 after any error. */
export class ShortWrites {
  private readonly c: Writes
  private readonly copy = viewedBuffer(SHORT_WRITE)
  private readonly copyAt = loadFfi().getRawPointer(this.copy)

  constructor(calls: Writes) {
    this.c = calls
  }

  toSocket(fd: number, bytes: Uint8Array, start: number, n: number): number {
    return this.c.send(fd, this.copyAt, this.take(bytes, start, n), 0)
  }

  /** The system holds a socket's last bytes back until it is closed, for 200 ms at most. */
  cork(fd: number): void {
    this.c.setsockopt(fd, IPPROTO_TCP, TCP_CORK, this.copyAt, this.take(ON, 0, ON.length))
  }

  toFile(fd: number, bytes: Uint8Array, start: number, n: number): number {
    return this.c.write(fd, this.copyAt, this.take(bytes, start, n))
  }

  toStartOfFile(fd: number, bytes: Uint8Array, start: number, n: number): number {
    return this.c.pwrite(fd, this.copyAt, this.take(bytes, start, n), 0n)
  }

  private take(bytes: Uint8Array, start: number, n: number): number {
    if (!(n >= 0 && n <= SHORT_WRITE && start + n <= bytes.length)) throw new RangeError('not a short write')
    copyBytes(bytes, start, this.copy, 0, n)
    return n
  }
}
