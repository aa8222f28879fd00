/** What io_uring needs of the kernel, the C library and libuv. The numbers are those of x86-64 and ARM64. */
import { getSystemErrorName } from 'node:util'
import { loadFfi } from '../../ffi.ts'

const SYS_SETUP = 425
const SYS_ENTER = 426
const SYS_REGISTER = 427
const PROT_READ_WRITE = 3
const MAP_SHARED_POPULATE = 0x8001
const MAP_PRIVATE_ANONYMOUS = 0x22
const MAP_FAILED = 0xffff_ffff_ffff_ffffn
const UV_POLL = 8
const UV_READABLE = 1

/** Memory that is never freed: the kernel and libuv use it until the process ends. */
interface Mapped {
  readonly buffer: ArrayBuffer
  readonly address: bigint
}

export class SystemCalls {
  private readonly ffi = loadFfi()
  /** It must stay reachable, or its callback is freed. */
  private readonly library = this.ffi.dlopen(null, {
    syscall: { return: 'i32', arguments: ['i32', 'i32', 'pointer', 'pointer', 'i32'] },
    mmap: { return: 'pointer', arguments: ['pointer', 'u64', 'i32', 'i32', 'i32', 'i64'] },
    __errno_location: { return: 'pointer', arguments: [] },
    uv_handle_size: { return: 'u64', arguments: ['i32'] },
    uv_poll_init: { return: 'i32', arguments: ['pointer', 'pointer', 'i32'] },
    uv_poll_start: { return: 'i32', arguments: ['pointer', 'i32', 'pointer'] },
    uv_unref: { return: 'void', arguments: ['pointer'] },
  })
  private readonly c = this.library.functions
  private readonly errnoAddress = this.c.__errno_location()
  /** A library has one signature for each name. */
  private readonly enterCall = this.ffi.dlopen(null, {
    syscall: { return: 'i32', arguments: ['i32', 'i32', 'i32', 'i32', 'i32', 'pointer', 'i32'] },
  }).functions.syscall

  /** Returns the descriptor of a new ring, and fills in `params`. @throws the system's refusal */
  setup(entries: number, params: Uint32Array): number {
    const fd = this.c.syscall(SYS_SETUP, entries, params, null, 0)
    if (fd < 0) throw this.failure('io_uring_setup')
    return fd
  }

  /** Returns how many entries the kernel has taken, or -1. */
  enter(ring: number, entries: number, waitFor: number, flags: number): number {
    return this.enterCall(SYS_ENTER, ring, entries, waitFor, flags, 0n, 0)
  }

  /** Returns false if the kernel refuses; `failure` then has the reason. */
  register(ring: number, operation: number, argument: BigInt64Array): boolean {
    return this.c.syscall(SYS_REGISTER, ring, BigInt(operation), argument, 1) >= 0
  }

  /** Zeroed pages, or with `ring` the kernel's memory at that offset. @throws the system's refusal */
  map(bytes: number, ring = -1, offset = 0n): Mapped {
    const flags = ring < 0 ? MAP_PRIVATE_ANONYMOUS : MAP_SHARED_POPULATE
    const address = this.c.mmap(null, BigInt(bytes), PROT_READ_WRITE, flags, ring, offset)
    if (address === MAP_FAILED) throw this.failure('mmap')
    return { buffer: this.ffi.toArrayBuffer(address, bytes, false), address }
  }

  /**
   * Calls `ready` among the sockets' reads, in each round of the event loop in which `fd` is readable. libuv
   * calls it past Node, so what Node does around a callback is done here: its exception is reported, and the
   * ticks and promises that it has queued are run.
   */
  watch(fd: number, ready: () => void): void {
    const { c, ffi } = this
    const runTicks = (process as { _tickCallback?: () => void })._tickCallback
    if (runTicks === undefined) throw new Error('this Node has no process._tickCallback')
    const callback = this.library.lib.registerCallback(() => {
      try {
        ready()
        runTicks()
      } catch (error) {
        process.emit('uncaughtExceptionMonitor', error as Error, 'uncaughtException')
        process.emit('uncaughtException', error as Error, 'uncaughtException')
      }
    })
    const handle = this.map(Number(c.uv_handle_size(UV_POLL))).address
    const code =
      c.uv_poll_init(ffi.getCurrentEventLoop(), handle, fd) || c.uv_poll_start(handle, UV_READABLE, callback)
    if (code !== 0) throw new Error(`uv_poll: ${getSystemErrorName(code)}`)
    c.uv_unref(handle)
  }

  /** The error of the call that has just failed. */
  failure(call: string): Error {
    const errno = this.ffi.getInt32(this.errnoAddress, 0)
    return new Error(errno > 0 ? `${call}: ${getSystemErrorName(-errno)}` : `${call} failed`)
  }
}
