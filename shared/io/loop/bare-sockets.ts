/** TCP sockets of IPv4 that Node knows nothing of, by bare calls. */
import { loadFfi } from '../ffi.ts'
import type { Calls } from './bare-calls.ts'

export const SOCKET_CALLS = {
  accept4: ['i32', 'u64', 'u64', 'i32'],
  getsockname: ['i32', 'u64', 'u64'],
  close: ['i32'],
} as const

/** SOCK_NONBLOCK | SOCK_CLOEXEC */
const ACCEPT_FLAGS = 0x80800
const ADDRESS_BYTES = 16

export class BareSockets {
  private readonly c: Calls<typeof SOCKET_CALLS>
  /** A sockaddr_in, and after it its length. */
  private readonly address = new DataView(new ArrayBuffer(ADDRESS_BYTES + 4))
  private readonly addressAt = loadFfi().getRawPointer(this.address.buffer)
  private readonly lengthAt = this.addressAt + BigInt(ADDRESS_BYTES)

  constructor(calls: Calls<typeof SOCKET_CALLS>) {
    this.c = calls
    this.address.setInt32(ADDRESS_BYTES, ADDRESS_BYTES, true)
  }

  /** Returns the new descriptor, or -1. Its peer is then `lastAddress`. */
  accept(listening: number): number {
    return this.c.accept4(listening, this.addressAt, this.lengthAt, ACCEPT_FLAGS)
  }

  /** As `ip:port`. */
  get lastAddress(): string {
    const ip = this.address.getUint32(4)
    return `${ip >>> 24}.${(ip >>> 16) & 255}.${(ip >>> 8) & 255}.${ip & 255}:${this.address.getUint16(2)}`
  }

  ownAddressOf(fd: number): string {
    this.c.getsockname(fd, this.addressAt, this.lengthAt)
    return this.lastAddress
  }

  close(fd: number): void {
    this.c.close(fd)
  }
}
