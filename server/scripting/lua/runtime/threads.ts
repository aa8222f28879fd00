/** Coroutines, the script itself among them, and the loop that resumes their frames. */
import { position } from './errors.ts'
import { type Frame, IN_LIBRARY, isSuspended, LuaError, type Site, vm } from './machine.ts'
import type { Reference, Result } from './values.ts'

/** Lua's limits: of nested calls, and of those among them that library functions and operators make. */
const DEPTH_MAX = 16_383
const BOUNDARIES_MAX = 198
/** Nested calls on JavaScript's stack. They take less than half of its megabyte. */
const ROOM = 160

/** Stands for the functions that a tail call has ended. */
export const TAIL: Frame = { kind: 'tail', site: IN_LIBRARY, resume: result => result }

/** Whether a coroutine cannot yield from the call that this frame waits for. */
function isBoundary({ kind, site }: Frame): boolean {
  return kind === 'lua' ? site.kind === 'iteration' : kind !== 'tail'
}

function isCall({ kind }: Frame): boolean {
  return kind === 'lua' || kind === 'library'
}

export class Thread implements Reference {
  id = 0
  mark = 0
  status: 'suspended' | 'running' | 'normal' | 'dead' = 'suspended'
  /** The calls that are not on JavaScript's stack, the outermost first. */
  readonly frames: Frame[] = []
  /** The thread that has resumed it. */
  parent: Thread | null = null
  /** Number of calls and of boundaries in `frames`, and of boundaries in the threads that wait for it. */
  depth = 0
  boundaries = 0
  outerBoundaries = 0

  get type(): 'thread' {
    return 'thread'
  }

  push(frame: Frame): void {
    if (frame === TAIL && this.frames.at(-1) === TAIL) return
    this.frames.push(frame)
    if (isCall(frame)) this.depth++
    if (isBoundary(frame)) this.boundaries++
  }

  pop(): Frame | undefined {
    const frame = this.frames.pop()
    if (frame === undefined) return undefined
    if (isCall(frame)) this.depth--
    if (isBoundary(frame)) this.boundaries--
    return frame
  }

  /** Where the function stands that is so many calls from the innermost, which has level 1. */
  siteAt(level: number): Site {
    let left = level
    for (let i = this.frames.length - 1; i >= 0; i--) {
      const { kind, site } = this.frames[i]!
      if (kind !== 'metamethod' && --left === 0) return kind === 'lua' ? site : IN_LIBRARY
    }
    return IN_LIBRARY
  }
}

/** One run of a script: its threads, and how it has ended. */
export class Execution {
  /** The one whose code runs. */
  static current = new Execution()

  thread = new Thread()
  result: Result = null
  error: LuaError | null = null

  /** Runs a script, which `start` calls. Returns false if it was interrupted: then `proceed` continues it. */
  begin<Given>(start: (given: Given) => Result, given: Given): boolean {
    Execution.current = this
    this.error = null
    vm.room = ROOM
    vm.site = IN_LIBRARY
    try {
      this.result = start(given)
    } catch (thrown) {
      this.fail(thrown)
      return true
    }
    return !isSuspended(this.result) || (this.keepUnwound() && this.proceed())
  }

  /** Resumes frames until none is left, or until the next interruption: then it returns false. */
  proceed(): boolean {
    Execution.current = this
    for (;;) {
      const { thread, error } = this
      const frame = thread.pop()
      if (frame === undefined) {
        if (thread.parent === null) return true
        this.leave('dead')
      } else if (error === null || frame.recover !== undefined) {
        const boundaries = thread.boundaries + thread.outerBoundaries
        vm.room = Math.min(ROOM, DEPTH_MAX - thread.depth, BOUNDARIES_MAX - boundaries)
        vm.site = frame.site
        this.error = null
        try {
          this.result = error === null ? frame.resume(this.result) : frame.recover!(error)
        } catch (thrown) {
          this.fail(thrown)
          continue
        }
        if (isSuspended(this.result) && !this.keepUnwound()) return false
      }
    }
  }

  private fail(thrown: unknown): void {
    if (!(thrown instanceof LuaError)) throw thrown
    this.error = thrown
    this.result = null
  }

  /** Takes the frames of the stack that was just unwound. Returns false if that was an interruption. */
  private keepUnwound(): boolean {
    const { thread } = this
    const { unwound, interrupted } = vm
    const innermost = unwound[0]!
    while (unwound.length > 0) thread.push(unwound.pop()!)
    this.result = null
    vm.interrupted = false
    const boundaries = thread.boundaries + thread.outerBoundaries - Number(isBoundary(innermost))
    if (thread.depth > DEPTH_MAX) this.overflow('stack overflow')
    else if (boundaries > BOUNDARIES_MAX) this.overflow('C stack overflow')
    return !interrupted
  }

  /** The innermost call was one too many. */
  private overflow(message: string): void {
    this.thread.pop()
    const site = this.thread.siteAt(1)
    // A library function has no line, so the reply names that of its caller.
    this.error = new LuaError(position(site) + message, site === IN_LIBRARY ? this.thread.siteAt(2) : site)
  }

  /** Makes a coroutine the running thread; `waiting` gets what it yields, returns or raises. */
  enter(coroutine: Thread, waiting: Frame): void {
    const { thread } = this
    thread.push(waiting)
    thread.status = 'normal'
    coroutine.parent = thread
    coroutine.outerBoundaries = thread.boundaries + thread.outerBoundaries
    coroutine.status = 'running'
    this.thread = coroutine
  }

  /** Returns from the running coroutine to the thread that has resumed it. */
  leave(status: 'suspended' | 'dead'): void {
    const { thread } = this
    this.thread = thread.parent!
    this.thread.status = 'running'
    thread.parent = null
    thread.status = status
  }

  /** Ends an interrupted script with an error that it cannot catch. */
  abort(message: string): void {
    const site = this.thread.frames.findLast(frame => frame.kind === 'lua')?.site ?? null
    for (;;) {
      while (this.thread.pop() !== undefined);
      if (this.thread.parent === null) break
      this.leave('dead')
    }
    this.error = new LuaError(message, site)
  }
}
