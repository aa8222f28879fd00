/** Notifications that name the fields of the hash at argument 1; they follow the notification of the key. */
import type { Args } from '../../../shared/resp/args.ts'
import type { ServerContext } from '../../engine/context.ts'

/** An empty list to collect changed fields in; null, and no cost, while no notification names fields. */
export function fieldsToTell(ctx: ServerContext): Uint8Array[] | null {
  return ctx.events.fieldsWanted ? [] : null
}

export function tellFields(
  ctx: ServerContext,
  args: Args,
  event: string,
  fields: readonly Uint8Array[] | null,
): void {
  if (fields !== null && ctx.events.fieldsWanted)
    ctx.events.fieldsNoted(ctx.db.index, args.view(1), event, fields)
}

/** For the fields at every second argument from `first` to before `end`. */
export function tellPairs(ctx: ServerContext, args: Args, event: string, first: number, end: number): void {
  const fields = fieldsToTell(ctx)
  if (fields === null) return
  for (let i = first; i < end; i += 2) fields.push(args.view(i))
  tellFields(ctx, args, event, fields)
}
