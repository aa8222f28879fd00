/**
 * An event loop that stays in JavaScript while only plain sockets have work (docs/internals/event-loop.md).
 * It runs where libuv is about to wait, and waits in its place, on an epoll set that also has libuv's own.
 * libuv gets one round without waiting when it has an event or a timer is due.
 */
import { viewedBuffer } from '../../bytes/view.ts'
import { loadFfi } from '../ffi.ts'
import { bindCalls } from './bare-calls.ts'
import { BareSockets, SOCKET_CALLS } from './bare-sockets.ts'
import { ShortWrites } from './short-writes.ts'

/** Called in each round in which its descriptor is readable; `isBroken` after an error or a hang-up. */
export interface Watcher {
  readable(isBroken: boolean): void
}

const CALLS = {
  ...SOCKET_CALLS,
  epoll_create1: ['i32'],
  epoll_ctl: ['i32', 'i32', 'i32', 'u64'],
  epoll_wait: ['i32', 'u64', 'i32', 'i32'],
  recv: ['i32', 'u64', 'i32', 'i32'],
  send: ['i32', 'u64', 'i32', 'i32'],
  setsockopt: ['i32', 'i32', 'i32', 'u64', 'i32'],
  write: ['i32', 'u64', 'i32'],
  pwrite: ['i32', 'u64', 'i32', 'u64'],
  uv_backend_fd: ['u64'],
  uv_backend_timeout: ['u64'],
  uv_update_time: ['u64'],
  uv_handle_size: ['i32'],
  uv_unref: ['u64'],
  uv_idle_init: ['u64', 'u64'],
  uv_idle_start: ['u64', 'u64'],
  uv_idle_stop: ['u64'],
  uv_prepare_init: ['u64', 'u64'],
  uv_prepare_start: ['u64', 'u64'],
  uv_prepare_stop: ['u64'],
} as const

const [EPOLL_ADD, EPOLL_DELETE, EPOLL_IN, EPOLL_CLOEXEC] = [1, 2, 1, 0x80000]
const [UV_IDLE, UV_PREPARE] = [6, 9]
const EVENTS_MAX = 1024
/** An `epoll_event` has its flags, and then our descriptor. Only on x86-64 is it packed. */
const [EVENT_WORDS, FD_WORD] = process.arch === 'x64' ? [3, 1] : [4, 2]
const READ_BYTES = 65536

const { performance } = globalThis

export class EventLoop {
  /** Whether sockets are being served, and nothing waits for libuv's next round. */
  isInRound = false
  /** The total time that it has waited for events. */
  idleMs = 0
  /** Has the bytes of the last `read`. */
  readonly buffer: Uint8Array = viewedBuffer(READ_BYTES)
  readonly writes: ShortWrites
  readonly sockets: BareSockets
  private readonly ffi = loadFfi()
  private readonly bound = bindCalls(CALLS)
  private readonly c = this.bound.calls
  private readonly bufferAt = this.ffi.getRawPointer(this.buffer)
  private readonly events = new Int32Array(EVENT_WORDS * EVENTS_MAX)
  private readonly eventsAt = this.ffi.getRawPointer(this.events)
  private readonly change = new Int32Array(new ArrayBuffer(4 * EVENT_WORDS))
  private readonly changeAt = this.ffi.getRawPointer(this.change)
  private readonly epoll = this.c.epoll_create1(EPOLL_CLOEXEC)
  private readonly libuv = this.ffi.getCurrentEventLoop()
  private readonly libuvEpoll = this.c.uv_backend_fd(this.libuv)
  /** The memory of libuv's two handles. */
  private readonly handles: Uint8Array[] = []
  /** Calls `run` before libuv waits. */
  private readonly prepare = this.handle(UV_PREPARE, this.c.uv_prepare_init)
  /** While it is started, libuv does not wait. */
  private readonly idle = this.handle(UV_IDLE, this.c.uv_idle_init)
  /** It must stay reachable, or its callback is freed. */
  private readonly library = new this.ffi.DynamicLibrary(null)
  private readonly runAt = this.library.registerCallback(() => this.run())
  /** A function without an effect, for the idle handle. */
  private readonly nothingAt = this.library.getSymbol('labs')
  /** Runs the ticks and promises that are queued, as Node does after each of its callbacks. */
  private readonly runTicks = (process as unknown as { _tickCallback: () => void })._tickCallback
  /** By descriptor. */
  private readonly watchers: (Watcher | null)[] = []
  private watched = 0
  private readonly endings: ((() => void) | null)[] = []
  private endingCount = 0
  private look: (() => number) | null = null

  /** @throws if this system or this Node lacks something */
  constructor() {
    if (typeof this.runTicks !== 'function') throw new Error('this Node has no process._tickCallback')
    if (this.epoll < 0 || !this.control(EPOLL_ADD, this.libuvEpoll)) throw new Error('epoll has refused')
    this.writes = new ShortWrites(this.c)
    this.sockets = new BareSockets(this.c)
  }

  get hasBareCalls(): boolean {
    return this.bound.areBare
  }

  private handle(type: number, initialize: (loop: bigint, handle: bigint) => number): bigint {
    const memory = Buffer.allocUnsafeSlow(this.c.uv_handle_size(type)).fill(0)
    const address = this.ffi.getRawPointer(memory)
    this.handles.push(memory)
    initialize(this.libuv, address)
    this.c.uv_unref(address)
    return address
  }

  private control(operation: number, fd: number): boolean {
    this.change[0] = EPOLL_IN
    this.change[FD_WORD] = fd
    return this.c.epoll_ctl(this.epoll, operation, fd, this.changeAt) === 0
  }

  /** False if the system refuses. It does not keep the process alive. */
  watch(fd: number, watcher: Watcher): boolean {
    if (!this.control(EPOLL_ADD, fd)) return false
    while (this.watchers.length < fd) this.watchers.push(null)
    this.watchers[fd] = watcher
    if (this.watched++ === 0) this.c.uv_prepare_start(this.prepare, this.runAt)
    return true
  }

  /** Must come before the descriptor is closed: epoll would go on reporting it while a duplicate is open. */
  unwatch(fd: number): void {
    this.control(EPOLL_DELETE, fd)
    this.watchers[fd] = null
    this.watched--
  }

  /** Reads from a socket into `buffer`. Returns the number of bytes, or -1 after any error. */
  read(fd: number): number {
    return this.c.recv(fd, this.bufferAt, READ_BYTES, 0)
  }

  /** Like `setImmediate`, and in the same order; but in a round of ours it needs none of libuv's. */
  soon(run: () => void): void {
    if (this.isInRound) this.endings[this.endingCount++] = run
    else setImmediate(run)
  }

  /** See `Timers`. There is room for one. */
  beforeWaits(look: () => number): boolean {
    if (this.watched === 0 || this.look !== null) return false
    this.look = look
    return true
  }

  private run(): void {
    const { c } = this
    c.uv_idle_stop(this.idle)
    // With TLS no socket is ours, and the loop then costs nothing.
    if (this.watched === 0 && this.look === null) return void c.uv_prepare_stop(this.prepare)
    try {
      while (this.goRound());
    } catch (error) {
      crash(error)
    }
    c.uv_idle_start(this.idle, this.nothingAt)
  }

  /** Returns false when it is libuv's turn. */
  private goRound(): boolean {
    const { c, events, libuv, watchers } = this
    const lookMs = Math.ceil(this.look?.() ?? 0)
    if (lookMs === 0) this.look = null
    c.uv_update_time(libuv)
    const libuvMs = c.uv_backend_timeout(libuv)
    const timeoutMs = lookMs > 0 && (libuvMs < 0 || lookMs < libuvMs) ? lookMs : libuvMs
    const since = performance.now()
    const count = c.epoll_wait(this.epoll, this.eventsAt, EVENTS_MAX, timeoutMs)
    if (timeoutMs !== 0) this.idleMs += performance.now() - since
    let stays = libuvMs !== 0 && (count > 0 || timeoutMs !== libuvMs)
    let hasServed = false
    this.isInRound = stays
    for (let at = 0; at < count * EVENT_WORDS; at += EVENT_WORDS) {
      const fd = events[at + FD_WORD]!
      if (fd === this.libuvEpoll) stays = false
      else {
        hasServed = true
        watchers[fd]?.readable(events[at] !== EPOLL_IN)
      }
    }
    this.isInRound = false
    if (hasServed) this.endRound()
    return stays
  }

  private endRound(): void {
    const { endings, runTicks } = this
    for (let i = 0; i < this.endingCount; i++) {
      const run = endings[i]!
      endings[i] = null
      run()
    }
    this.endingCount = 0
    runTicks()
  }
}

/** libuv calls the loop past Node, which would otherwise report an exception and end the process. */
function crash(error: unknown): void {
  process.emit('uncaughtExceptionMonitor', error as Error, 'uncaughtException')
  if (process.emit('uncaughtException', error as Error, 'uncaughtException')) return
  console.error(error)
  process.exit(1)
}
