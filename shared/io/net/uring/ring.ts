/** One io_uring: its queues of submissions and completions, in the layout of `<linux/io_uring.h>`. */
import type { SystemCalls } from './system-calls.ts'

const SETUP_CQSIZE = 1 << 3
const SETUP_SUBMIT_ALL = 1 << 7
/**
 * The kernel receives whenever this thread returns from a system call. With DEFER_TASKRUN it would not wake
 * Node's event loop; that saves no CPU time, and raises the p99 from 3 to 17 ms. Nor does it pay to prefetch
 * across the clients of a turn.
 */
const SETUP_COOP_TASKRUN = 1 << 8
const SETUP_SINGLE_ISSUER = 1 << 12
/** Since Linux 6.6, which has everything else that is used. */
const SETUP_NO_SQARRAY = 1 << 16
const SETUP = SETUP_CQSIZE | SETUP_SUBMIT_ALL | SETUP_COOP_TASKRUN | SETUP_SINGLE_ISSUER | SETUP_NO_SQARRAY
const ENTER_GETEVENTS = 1
const SQ_CQ_OVERFLOW = 2
const OFF_SQES = 0x10000000n

/** Words of `io_uring_params`; those from `sqHead` on hold byte offsets into the shared memory. */
const Param = {
  cqEntries: 1,
  flags: 2,
  sqHead: 10,
  sqTail: 11,
  sqFlags: 14,
  cqHead: 20,
  cqTail: 21,
  cqes: 25,
}
const PARAM_WORDS = 30
/** Words of `io_uring_sqe`. The first has the opcode, the flags and `ioprio`. */
const Sqe = { operation: 0, fd: 1, address: 4, length: 6, messageFlags: 7, tag: 8 } as const
const SQE_WORDS = 16
/** Words of `io_uring_cqe`. */
const Cqe = { tag: 0, result: 2, flags: 3 } as const
const CQE_WORDS = 4

export class Ring {
  readonly fd: number
  /** Of the completion at which `next` has stopped. */
  tag = 0
  result = 0
  flags = 0
  /** Entries that were added since the last `submit`. */
  private queued = 0
  private readonly system: SystemCalls
  private readonly shared: Int32Array
  private readonly sqes: Int32Array
  private readonly sqMask: number
  private readonly cqMask: number
  /** Indexes into `shared`. */
  private readonly sqHead: number
  private readonly sqTail: number
  private readonly sqFlags: number
  private readonly cqHead: number
  private readonly cqTail: number
  private readonly cqes: number

  /** Both sizes are powers of two. @throws the system's refusal */
  constructor(system: SystemCalls, entries: number, completions: number) {
    const params = new Uint32Array(PARAM_WORDS)
    params[Param.cqEntries] = completions
    params[Param.flags] = SETUP
    this.fd = system.setup(entries, params)
    this.system = system
    this.sqMask = entries - 1
    this.cqMask = completions - 1
    this.sqHead = params[Param.sqHead]! >> 2
    this.sqTail = params[Param.sqTail]! >> 2
    this.sqFlags = params[Param.sqFlags]! >> 2
    this.cqHead = params[Param.cqHead]! >> 2
    this.cqTail = params[Param.cqTail]! >> 2
    this.cqes = params[Param.cqes]! >> 2
    this.shared = new Int32Array(system.map(4 * (this.cqes + completions * CQE_WORDS), this.fd).buffer)
    this.sqes = new Int32Array(system.map(4 * entries * SQE_WORDS, this.fd, OFF_SQES).buffer)
  }

  /** Adds an entry, for which there must be room. Its completions have `tag`. */
  add(operation: number, fd: number, tag: number, address = 0, length = 0, messageFlags = 0): void {
    const { sqes } = this
    const at = ((this.shared[this.sqHead]! + this.queued++) & this.sqMask) * SQE_WORDS
    sqes[at + Sqe.operation] = operation
    sqes[at + Sqe.fd] = fd
    sqes[at + Sqe.address] = address
    sqes[at + Sqe.address + 1] = address / 2 ** 32
    sqes[at + Sqe.length] = length
    sqes[at + Sqe.messageFlags] = messageFlags
    sqes[at + Sqe.tag] = tag
  }

  /** Returns how many entries the kernel has taken: all, unless it lacks memory. The rest is dropped. */
  submit(): number {
    const { shared, queued } = this
    const head = shared[this.sqHead]!
    this.queued = 0
    shared[this.sqTail] = head + queued
    this.system.enter(this.fd, queued, 0, 0)
    shared[this.sqTail] = shared[this.sqHead]!
    return (shared[this.sqHead]! - head) | 0
  }

  /**
   * How many completions `next` can read; with `waitFor`, it blocks until there are so many or it is
   * interrupted. Only this thread's system calls add any, so plain reads of the shared memory are safe.
   */
  completed(waitFor = 0): number {
    // The kernel keeps what did not fit into the queue, until it is asked.
    const overflows = (this.shared[this.sqFlags]! & SQ_CQ_OVERFLOW) !== 0
    if (overflows || this.unread < waitFor) this.system.enter(this.fd, 0, waitFor, ENTER_GETEVENTS)
    return this.unread
  }

  private get unread(): number {
    return (this.shared[this.cqTail]! - this.shared[this.cqHead]!) | 0
  }

  /** The tag of the completion that `next` will read; there must be one. */
  get nextTag(): number {
    return this.shared[this.cqes + (this.shared[this.cqHead]! & this.cqMask) * CQE_WORDS + Cqe.tag]!
  }

  /** Reads the next completion into `tag`, `result` and `flags`, and frees its place. */
  next(): void {
    const { shared } = this
    const head = shared[this.cqHead]!
    const at = this.cqes + (head & this.cqMask) * CQE_WORDS
    this.tag = shared[at + Cqe.tag]!
    this.result = shared[at + Cqe.result]!
    this.flags = shared[at + Cqe.flags]!
    shared[this.cqHead] = head + 1
  }
}
