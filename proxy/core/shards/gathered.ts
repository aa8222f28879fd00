/**
 * The replies that the running errand has got. While they are small, the errand makes its reply when it has
 * them all, so that the error of any can still be that reply. Beyond that, an `Assembly` passes it on as it
 * arrives, and only the shard that has its next bytes is read.
 */
import type { ByteQueue } from '../../../shared/bytes/byte-queue.ts'
import type { Budget } from '../budget.ts'
import { WINDOW } from '../flow.ts'
import { Assembly, type Recipe } from './assembly.ts'
import type { Call } from './call.ts'
import type { Leg } from './leg.ts'
import type { Legs } from './legs.ts'
import { wholeRepliesMax } from './sizes.ts'

/** Beyond so many bytes of replies that wait for an earlier one, only that one's shard is read. */
export const HELD_MAX: number = 4 * WINDOW
/** The most that is gathered before the reply begins, unless the budget is tight. */
const WHOLE_MAX = 8 << 20

/** What it needs of the client's `Output`. */
interface Outlet {
  readonly bytes: ByteQueue
  readonly muted: number
  isTorn: boolean
  reply(reply: Uint8Array | string): void
}

export class Gathered {
  bytes = 0
  private recipe: Recipe | null = null
  private assembly: Assembly | null = null
  private readonly output: Outlet
  private readonly budget: Budget

  constructor(output: Outlet, budget: Budget) {
    this.output = output
    this.budget = budget
  }

  /** Before the errand waits for these calls. An errand that offers none has its replies held whole. */
  offer(recipe: Recipe): void {
    this.recipe = recipe
  }

  /** The reply has begun, so the errand must not make it. It only has to get its calls answered. */
  get hasBegun(): boolean {
    return this.assembly !== null
  }

  /** Whether `passOn` has something to do. */
  get isReady(): boolean {
    return this.assembly?.isReady === true
  }

  /** See `Assembly`. */
  get isBroken(): boolean {
    return this.assembly?.isBroken === true
  }

  private get isLarge(): boolean {
    return this.bytes > (this.budget.isTight ? WINDOW / 4 : WHOLE_MAX)
  }

  /** The call without which nothing can be passed on. */
  private get awaited(): Call | undefined {
    if (this.assembly !== null) return this.assembly.awaited
    return this.isLarge ? this.recipe?.calls.find(({ pieces }) => pieces === null) : undefined
  }

  /** After a call has kept so many further bytes. */
  add(bytes: number): void {
    const { output, recipe } = this
    this.bytes += bytes
    if (recipe === null || this.assembly !== null || !this.isLarge) return
    const { calls } = recipe
    const elements = recipe.elements?.()
    const failed = calls.find(({ hasFailed }) => hasFailed)
    if (elements === null || calls.every(call => call.pieces === null || call.hasFailed)) return
    recipe.begin?.()
    const isShown = failed === undefined && output.muted === 0
    output.reply(failed?.reply ?? '')
    output.isTorn = true
    this.assembly = isShown
      ? new Assembly(calls, elements ?? null, output.bytes)
      : new Assembly(calls, null, null)
  }

  /** While the client reads. */
  passOn(): void {
    if (this.assembly === null) return
    this.bytes -= this.assembly.advance(HELD_MAX)
    this.output.isTorn = this.assembly.awaited !== undefined
  }

  /** Whether that leg has to stop reading. A withdrawn call goes on only when all others have landed. */
  holdsBack({ calls }: Leg): boolean {
    const awaited = this.bytes > HELD_MAX ? this.awaited : undefined
    return awaited !== undefined && awaited.withdrawn === null && !calls.includes(awaited)
  }

  /** Whether they take more than the budget allows, and would go on growing. */
  exceedsBudget(legs: Legs): boolean {
    const { budget, bytes, recipe } = this
    if (bytes <= HELD_MAX || this.isReady) return false
    if (recipe === null) return bytes > wholeRepliesMax(budget)
    if (!budget.isUsedUp) return false
    const { awaited } = this
    // Other calls, such as ASKING, have small replies.
    const isNext = ({ calls }: Leg): boolean => calls.find(call => recipe.calls.includes(call)) === awaited
    return awaited !== undefined && !legs.all().some(isNext)
  }

  /** The errand has ended. */
  clear(): void {
    this.bytes = 0
    this.recipe = this.assembly = null
  }
}
