/**
 * The few functions of the C library for which Node has no equivalent: a datagram to a unix socket (used by
 * sd_notify), a higher limit on open files, a lock on a file, a duplicate of a descriptor and whether it
 * has room, a look at unread bytes, disk space reserved for a file, returning memory and cached pages to
 * the system, yielding the processor, and the affinity of threads.
 */
import type { DynamicLibrary } from 'node:ffi'
import { loadFfi } from './ffi.ts'

const LINUX = process.platform === 'linux'
const AF_UNIX = 1
const SOCK_DGRAM = 2
/** Writing to a socket without a reader must not end this process (macOS has no such flag). */
const MSG_NOSIGNAL = LINUX ? 0x4000 : 0
const MSG_PEEK = 2
const MSG_DONTWAIT = LINUX ? 0x40 : 0x80
const RLIMIT_NOFILE = LINUX ? 7 : 8
/** LOCK_EX | LOCK_NB */
const LOCK_AT_ONCE = 6
const POLLOUT = 4
export const PIPE_BUF: number = LINUX ? 4096 : 512
const FIOCLEX = LINUX ? 0x5451n : 0x20006601n
const MADV_DONTNEED = 4
const EWOULDBLOCK = LINUX ? 11 : 35
/** Name of the function that returns the address of `errno`. */
const ERRNO = LINUX ? '__errno_location' : '__error'

const DEFINITIONS = {
  socket: { return: 'i32', arguments: ['i32', 'i32', 'i32'] },
  sendto: { return: 'i64', arguments: ['i32', 'pointer', 'u64', 'i32', 'pointer', 'u32'] },
  recv: { return: 'i64', arguments: ['i32', 'pointer', 'u64', 'i32'] },
  close: { return: 'i32', arguments: ['i32'] },
  setrlimit: { return: 'i32', arguments: ['i32', 'pointer'] },
  flock: { return: 'i32', arguments: ['i32', 'i32'] },
  poll: { return: 'i32', arguments: ['pointer', 'u64', 'i32'] },
  dup: { return: 'i32', arguments: ['i32'] },
  ioctl: { return: 'i32', arguments: ['i32', 'u64'] },
  madvise: { return: 'i32', arguments: ['pointer', 'u64', 'i32'] },
  getpagesize: { return: 'i32', arguments: [] },
  sched_yield: { return: 'i32', arguments: [] },
  [ERRNO]: { return: 'pointer', arguments: [] },
} as const

type Calls = {
  socket(domain: number, type: number, protocol: number): number
  sendto(fd: number, bytes: Uint8Array, n: bigint, flags: number, to: Uint8Array, toSize: number): bigint
  recv(fd: number, into: Uint8Array, n: bigint, flags: number): bigint
  close(fd: number): number
  setrlimit(resource: number, limit: Uint8Array): number
  flock(fd: number, operation: number): number
  poll(pollfds: Int32Array, count: bigint, timeoutMs: number): number
  dup(fd: number): number
  ioctl(fd: number, request: bigint): number
  sched_yield(): number
  getpagesize(): number
  madvise(address: bigint, bytes: bigint, advice: number): number
}

interface Library {
  readonly lib: DynamicLibrary
  readonly functions: Calls
  /** The error of the last call; read it before the next one. */
  errno(): number
  addressOf(memory: Uint8Array): bigint
}

let opened: Library | undefined

function libc(): Library {
  opened ??= open()
  return opened
}

function calls(): Calls {
  return libc().functions
}

/** Loads the library in advance: that takes 1 to 4 ms, which the first call would otherwise need. */
export function loadLibc(): void {
  libc()
}

function open(): Library {
  const ffi = loadFfi()
  const { lib, functions } = ffi.dlopen(null, DEFINITIONS)
  const address = functions[ERRNO]!() as unknown as bigint
  const errno = (): number => ffi.getInt32(address, 0)
  return { lib, functions: functions as unknown as Calls, errno, addressOf: ffi.getRawPointer }
}

/**
 * Sends one datagram to a unix socket, from this process itself.
 *
 * @param path a path, or `@name` for an abstract socket of Linux
 * @returns false when it was refused
 */
export function sendDatagram(path: string, bytes: Uint8Array): boolean {
  const c = calls()
  const address = unixAddress(path)
  const fd = c.socket(AF_UNIX, SOCK_DGRAM, 0)
  if (fd < 0) return false
  const flags = MSG_NOSIGNAL | MSG_DONTWAIT
  const sent = c.sendto(fd, bytes, BigInt(bytes.length), flags, address, address.length)
  c.close(fd)
  return Number(sent) === bytes.length
}

/** A sockaddr_un. */
function unixAddress(path: string): Uint8Array {
  const name = path.startsWith('@') ? `\0${path.slice(1)}` : `${path}\0`
  const address = Buffer.alloc(2 + Buffer.byteLength(name))
  if (LINUX) address.writeUInt16LE(AF_UNIX, 0)
  else {
    address[0] = address.length
    address[1] = AF_UNIX
  }
  address.write(name, 2)
  return address
}

let trim: ((pad: bigint) => number) | null | undefined

/**
 * Returns the memory that the C library keeps for later allocations to the system, in all its arenas: V8's
 * compiler leaves some MB there. Only glibc has this function.
 */
export function returnFreedMemory(): void {
  if (trim === undefined) trim = findInLinux('malloc_trim', ['u64'])
  trim?.(0n)
}

/**
 * Returns the pages of memory that nobody will use any more to the system, before the garbage collector finds
 * it. Its contents are lost; a page that it shares with other memory stays. Only Linux does so at once.
 */
export function returnPages(memory: Uint8Array): void {
  if (!LINUX) return
  const c = calls()
  const page = BigInt(c.getpagesize())
  const address = libc().addressOf(memory)
  const from = ((address + page - 1n) / page) * page
  const to = ((address + BigInt(memory.length)) / page) * page
  if (from < to) c.madvise(from, to - from, MADV_DONTNEED)
}

const PR_SET_THP_DISABLE = 41

/** Keeps transparent huge pages out of this process: they would fill the gaps that `returnPages` leaves. */
export function disableHugePages(): void {
  type Prctl = (option: number, ...values: bigint[]) => number
  findInLinux<Prctl>('prctl', ['i32', 'u64', 'u64', 'u64', 'u64'])?.(PR_SET_THP_DISABLE, 1n, 0n, 0n, 0n)
}

/** Lets another thread that is ready run on this processor; returns at once if there is none. */
export function yieldProcessor(): void {
  calls().sched_yield()
}

type Affinity = (thread: number, bytes: bigint, mask: Uint32Array) => number
let readAffinity: Affinity | null | undefined
let writeAffinity: Affinity | null | undefined
/** A cpu_set_t: one bit for each of 1024 processors. */
const MASK_WORDS = 32
const MASK_BYTES = BigInt(4 * MASK_WORDS)

/** The numbers of the processors that a thread may use; empty when unknown. Only Linux reports them. */
export function getAffinity(thread: number): number[] {
  readAffinity ??= findInLinux<Affinity>('sched_getaffinity', ['i32', 'u64', 'pointer'])
  const mask = new Uint32Array(MASK_WORDS)
  readAffinity?.(thread, MASK_BYTES, mask)
  const processors: number[] = []
  for (const [at, word] of mask.entries())
    for (let rest = word; rest !== 0; rest &= rest - 1)
      processors.push(32 * at + 31 - Math.clz32(rest & -rest))
  return processors
}

/** Restricts a thread (0: the caller) to these processors. Nothing changes if the system refuses. */
export function setAffinity(thread: number, processors: readonly number[]): void {
  writeAffinity ??= findInLinux<Affinity>('sched_setaffinity', ['i32', 'u64', 'pointer'])
  const mask = new Uint32Array(MASK_WORDS)
  for (const processor of processors) mask[processor >>> 5]! |= 1 << processor
  writeAffinity?.(thread, MASK_BYTES, mask)
}

type Fadvise = (fd: number, from: bigint, length: bigint, advice: number) => number
let fadvise: Fadvise | null | undefined
const POSIX_FADV_DONTNEED = 4

/** Removes the pages of an open file from the system's cache, as far as they are on disk. Only on Linux. */
export function dropCache(fd: number, from = 0, length = 0): void {
  fadvise ??= findInLinux('posix_fadvise', ['i32', 'i64', 'i64', 'i32'])
  fadvise?.(fd, BigInt(from), BigInt(length), POSIX_FADV_DONTNEED)
}

type Fallocate = (fd: number, mode: number, from: bigint, length: bigint) => number
let fallocate: Fallocate | null | undefined
/** Allocates blocks beyond the end of the file, whose size stays as it is. */
const FALLOC_FL_KEEP_SIZE = 1
/** No space, quota exceeded, file too large. */
const NO_ROOM = [28, 122, 27]

/**
 * Reserves disk space for `length` bytes of an open file from offset `from` on. Returns 0, or the errno that
 * says why there is no room; -1 if the system or the file system cannot reserve any.
 */
export function reserveSpace(fd: number, from: number, length: number): number {
  fallocate ??= findInLinux<Fallocate>('fallocate', ['i32', 'i32', 'i64', 'i64'])
  if (fallocate === null) return -1
  const { errno } = libc()
  if (fallocate(fd, FALLOC_FL_KEEP_SIZE, BigInt(from), BigInt(length)) === 0) return 0
  const error = errno()
  return NO_ROOM.includes(error) ? error : -1
}

/** A short text that the kernel of macOS has under this name; empty elsewhere. */
export function sysctl(name: string): string {
  type Sysctl = (name: Buffer, value: Buffer, size: Uint8Array, next: bigint, nextSize: bigint) => number
  const read = find<Sysctl>('sysctlbyname', ['pointer', 'pointer', 'pointer', 'pointer', 'u64'])
  const value = Buffer.alloc(256)
  const size = new Uint8Array(BigUint64Array.of(BigInt(value.length - 1)).buffer)
  if (read?.(Buffer.from(`${name}\0`), value, size, 0n, 0n) !== 0) return ''
  return value.latin1Slice(0, value.indexOf(0))
}

type Types = ('i32' | 'i64' | 'u64' | 'pointer')[]

function findInLinux<Call>(name: string, types: Types): Call | null {
  return LINUX ? find(name, types) : null
}

/** A function that returns an int; null if this system lacks it. */
function find<Call>(name: string, types: Types): Call | null {
  try {
    return loadFfi().dlopen(null, { [name]: { return: 'i32', arguments: types } }).functions[name] as Call
  } catch {
    return null
  }
}

/** Sets the soft and the hard limit on open files of this process; false when the system refuses. */
export function limitOpenFiles(count: number): boolean {
  const limit = new BigUint64Array([BigInt(count), BigInt(count)])
  return calls().setrlimit(RLIMIT_NOFILE, new Uint8Array(limit.buffer)) === 0
}

/** Locks an open file for this process, until it is closed; `taken` when another process has the lock. */
export function lockFile(fd: number): 'locked' | 'taken' | 'unsupported' {
  if (calls().flock(fd, LOCK_AT_ONCE) === 0) return 'locked'
  return libc().errno() === EWOULDBLOCK ? 'taken' : 'unsupported'
}

/** Whether a write of `PIPE_BUF` bytes to a pipe, socket or terminal would have to wait for its reader. */
export function wouldBlock(fd: number): boolean {
  const pollfd = new Int32Array([fd, POLLOUT])
  return calls().poll(pollfd, 1n, 0) === 0
}

/** Copies a socket's next bytes, and leaves them unread. Null if it has none yet, 0 if none will come. */
export function peek(fd: number, into: Uint8Array): number | null {
  const n = Number(calls().recv(fd, into, BigInt(into.length), MSG_PEEK | MSG_DONTWAIT))
  return n >= 0 ? n : libc().errno() === EWOULDBLOCK ? null : 0
}

/**
 * Returns another descriptor for the file that `fd` refers to, which stays open until both are closed; -1 on
 * failure. Like Node's own descriptors, it does not survive a restart of the program.
 */
export function duplicate(fd: number): number {
  const copy = calls().dup(fd)
  if (copy >= 0) calls().ioctl(copy, FIOCLEX)
  return copy
}
