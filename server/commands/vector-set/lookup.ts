/** What the commands on vector sets share: their form, and finding a set and its elements. */
import { type Command, command } from '../../../shared/command/command.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { ServerContext } from '../../engine/context.ts'
import type { NodeContext } from '../../subsystems.ts'
import { NO_ELEMENT } from '../../values/vector-set/elements.ts'
import { VectorSetError } from '../../values/vector-set/limits.ts'
import type { VectorSet } from '../../values/vector-set/vector-set.ts'
import { vectorSetType } from '../../values/vector-set/vector-set-type.ts'

type Definition = Omit<Command<NodeContext>, 'group'> & Required<Pick<Command<NodeContext>, 'run'>>

/** A command that throws a VectorSetError in place of an error reply. */
export function vectorSetCommand({ run, ...rest }: Definition): Command<NodeContext> {
  return command<NodeContext>({
    ...rest,
    group: 'module',
    run(ctx, args) {
      try {
        run(ctx, args)
      } catch (error) {
        if (!(error instanceof VectorSetError)) throw error
        ctx.reply.error(error.message)
      }
    },
  })
}

/** The set at argument 1; null if there is no such key. */
export function readSet(ctx: ServerContext, args: Args): VectorSet | null {
  return setOf(ctx, ctx.db.read(args, 1))
}

/** `readSet` for a change. It first completes the replies that are being made from the set. */
export function writeSet(ctx: ServerContext, args: Args): VectorSet | null {
  const set = setOf(ctx, ctx.db.write(args, 1))
  if (set !== null) ctx.db.changing()
  return set
}

function setOf(ctx: ServerContext, ref: number): VectorSet | null {
  if (ref === 0) return null
  if (!ctx.holds(vectorSetType)) throw new VectorSetError(errors.wrongType)
  return ctx.values.vectorSets.open(ctx.db)
}

/** The element that argument i names, or NO_ELEMENT. */
export function elementAt(set: VectorSet | null, args: Args, i: number): number {
  return set === null ? NO_ELEMENT : set.names.find(args.buf, args.off[i]!, args.len[i]!)
}
