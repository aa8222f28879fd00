/**
 * What scripts can see of garbage collection: `collectgarbage('count')`, and weak tables that lose entries.
 * V8 frees the memory; this walks the values that a script can still reach, to add up their sizes and to
 * clear the rest out of weak tables. It runs only for scripts that ask for it, count, or have a weak table.
 */
import { metamethod, type Task } from './calls.ts'
import { mustStop } from './machine.ts'
import { allocated } from './memory.ts'
import { Field, Table } from './table.ts'
import { Execution, Thread } from './threads.ts'
import { Box, JSON_NULL, LuaFunction, type Reference, type Value } from './values.ts'

export const MODE = new Field('__mode')

/** What the libraries count as, bytes. */
export const BASE_BYTES = 32 * 1024
export const FUNCTION_BYTES = 112
export const THREAD_BYTES = 320
/** The least that is allocated between two automatic collections, bytes. */
const PAUSE_MIN = 256 * 1024
const STEP_BYTES = 4096

let lastMark = 0

export class Collector {
  /** The settings of `collectgarbage`; only `stopped` has an effect. */
  pause = 200
  stepMultiplier = 200
  stopped = false
  /** Whether the running script has asked for the count, and whether it has made a weak table. */
  observed = false
  hasWeakTables = false
  /** Bytes that steps have paid for since the last collection. */
  private stepped = 0
  /** Bytes that the last collection has reached, and `allocated()` at that time. */
  private reached = 0
  private since = 0
  private readonly roots: () => Iterable<Value>

  /** @param roots what is reachable apart from the stack */
  constructor(roots: () => Iterable<Value>) {
    this.roots = roots
  }

  /** Called when a script begins, if the ones before it can have left nothing behind. */
  reset(): void {
    this.hasWeakTables = false
    this.reached = 0
    this.since = allocated()
  }

  /** A step of an incremental collector; returns whether enough of them have been made for a collection. */
  step(kilobytes: number): boolean {
    this.stepped += (Math.max(0, kilobytes) + 1) * STEP_BYTES
    return this.stepped >= this.bytes
  }

  get bytes(): number {
    return BASE_BYTES + this.reached + allocated() - this.since
  }

  get isDue(): boolean {
    if (this.stopped || !(this.observed || this.hasWeakTables)) return false
    return allocated() - this.since > Math.max(PAUSE_MIN, this.reached)
  }

  /** The stack must have been unwound. */
  *collect(): Task<null> {
    this.since = allocated()
    this.stepped = 0
    const walk = new Walk()
    for (const root of this.roots()) walk.reach(root)
    walk.reach(Execution.current.thread)
    while (walk.pending.length > 0) if (mustStop(walk.step())) yield
    for (const table of walk.weak) if (mustStop(walk.clear(table))) yield
    this.reached = walk.bytes
    this.hasWeakTables = walk.weak.length > 0
    return null
  }
}

class Walk {
  readonly pending: Reference[] = []
  readonly weak: Table[] = []
  bytes = 0
  private readonly mark = ++lastMark

  /** Takes whatever a register or an upvalue may hold. */
  reach(held: unknown): void {
    if (typeof held === 'string') this.bytes += held.length + 24
    else if (held instanceof Box) this.reach(held.value)
    else if (Array.isArray(held)) for (const each of held) this.reach(each)
    else if (this.isUnreached(held)) {
      held.mark = this.mark
      this.pending.push(held)
    }
  }

  private isUnreached(held: unknown): held is Reference {
    if (typeof held !== 'object' || held === null || held === JSON_NULL) return false
    return (held as Reference).mark !== this.mark
  }

  /** Looks into one value; returns the steps that it took. */
  step(): number {
    const next = this.pending.pop()
    if (next instanceof Table) return this.table(next)
    if (next instanceof LuaFunction) {
      this.bytes += FUNCTION_BYTES
      this.reach(next.upvalues)
    } else if (next instanceof Thread) {
      this.bytes += THREAD_BYTES
      this.reach(next.parent)
      for (const frame of next.frames) this.reach(frame.held?.())
    }
    return 1
  }

  private table(table: Table): number {
    const mode = metamethod(table, MODE)
    const weakKeys = typeof mode === 'string' && mode.includes('k')
    const weakValues = typeof mode === 'string' && mode.includes('v')
    if (weakKeys || weakValues) this.weak.push(table)
    this.bytes += table.bytes
    this.reach(table.meta)
    for (let at = table.advance(0); at !== 0; at = table.advance(at)) {
      const [key, value] = [table.keyAt(at), table.valueAt(at)]
      if (!weakKeys || typeof key === 'string') this.reach(key)
      if (!weakValues || typeof value === 'string') this.reach(value)
    }
    return table.bytes >> 4
  }

  /** Removes the entries whose key or value was not reached; returns the steps that it took. */
  clear(table: Table): number {
    for (let at = table.advance(0); at !== 0; at = table.advance(at)) {
      const key = table.keyAt(at)
      if (this.isUnreached(key) || this.isUnreached(table.valueAt(at))) table.set(key, null)
    }
    return table.bytes >> 4
  }
}
