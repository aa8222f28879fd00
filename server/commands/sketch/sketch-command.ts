/**
 * The form of a command on a filter or sketch, and its ways to a value. As in Redis, these commands have no
 * keyspace events of their own.
 */
import type { CommandGroup } from '../../../shared/command/command.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { ServerContext } from '../../engine/context.ts'
import type { NodeContext } from '../../subsystems.ts'
import type { Blocks } from '../../values/paged/blocks.ts'
import type { PagedType } from '../../values/paged/paged-type.ts'
import { type Family, family } from '../family.ts'
import { hasLimits } from '../has-limits.ts'

/** Thrown before anything has changed or was replied. The message is the error reply. */
export class Refusal extends Error {}

/** Defines a command that may throw a Refusal. */
export type SketchCommand = Family<NodeContext>

export function commandsOf(group: CommandGroup): SketchCommand {
  return family(group, Refusal)
}

/** Opens the value of the key that has just been looked up with the result `ref`; `missing` is an error. */
export function opened(ctx: ServerContext, ref: number, type: PagedType, missing: string): Blocks {
  if (ref === 0) throw new Refusal(missing)
  if (!ctx.holds(type)) throw new Refusal(errors.wrongType)
  return ctx.values.blocks
}

/** Creates a value without blocks under the key looked up last, a missing one. */
export function createValue(ctx: ServerContext, { number, kind }: PagedType): Blocks {
  ctx.brief = false
  ctx.db.create(number, 4, -1)
  return ctx.values.blocks.createValue(ctx.db, kind)
}

/** Refuses the key at argument 1 unless it is missing; `exists` is the error for a value of this type. */
export function checkMissing(ctx: ServerContext, args: Args, type: PagedType, exists: string): void {
  if (ctx.db.write(args, 1) !== 0) throw new Refusal(ctx.holds(type) ? exists : errors.wrongType)
}

/** The error for one item of a request. Redis logs such requests, and they are no sign of divergence. */
export function replyItemError(ctx: ServerContext, error: string): void {
  if (hasLimits(ctx)) ctx.reply.error(error)
  else ctx.reply.null()
}

/** The reply of an INFO command; a number is an integer. */
export function replyFacts({ reply }: ServerContext, facts: Record<string, number | bigint | null>): void {
  reply.map(Object.keys(facts).length)
  for (const [name, value] of Object.entries(facts)) {
    reply.status(name)
    if (value === null) reply.null()
    else reply.bigInteger(BigInt(value))
  }
}
