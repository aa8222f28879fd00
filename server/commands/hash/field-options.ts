/**
 * The options of HEXPIRE and its relatives, HGETEX and HSETEX. As in Redis 8.8 they may come in any order,
 * with `FIELDS numfields ...` among them; in earlier versions and in Valkey, FIELDS comes last.
 * SEXPIRE and SADDEX have the same with MEMBERS.
 */
import type { Args } from '../../../shared/resp/args.ts'
import type { ServerContext } from '../../engine/context.ts'

const INT_MAX = 2 ** 31 - 1

/** The arguments `[first, end)`: fields, or fields and values in turn. */
export interface Fields {
  readonly first: number
  readonly end: number
}

/** The form of a command's list of fields, and its error texts. */
export interface FieldsForm {
  /** What begins the list, if that is not FIELDS. */
  readonly word?: 'MEMBERS'
  /** Number of arguments per field. */
  readonly step: 1 | 2
  /** At least this many arguments must follow FIELDS. */
  readonly least: number
  readonly tooFew: string
  readonly badCount: string
}

/** Results of parsing an option, besides the last argument that belongs to it. */
export const UNKNOWN = 0
export const REFUSED = -1

/**
 * Parses the arguments from `from` on; `take` is called with the position of each option. Null after an error
 * reply.
 */
export function readFieldOptions(
  ctx: ServerContext,
  args: Args,
  from: number,
  form: FieldsForm,
  take: (i: number) => number,
): Fields | null {
  const { word = 'FIELDS' } = form
  let fields: Fields | null = null
  for (let i = from; i < args.argc; i++) {
    if (args.is(i, word)) {
      if (fields !== null) return refuse(ctx, `ERR ${word} keyword specified multiple times`)
      fields = readList(ctx, args, i, form)
      if (fields === null) return null
      i = fields.end - 1
      continue
    }
    const last = take(i)
    if (last === REFUSED) return null
    if (last === UNKNOWN) return refuse(ctx, `ERR unknown argument: ${args.text(i)}`)
    i = last
  }
  return fields ?? refuse(ctx, `ERR missing ${word} argument`)
}

function readList(ctx: ServerContext, args: Args, i: number, form: FieldsForm): Fields | null {
  if (args.argc - i - 1 < form.least) return refuse(ctx, form.tooFew)
  const count = args.integer(i + 1)
  if (!(count >= 1 && count <= INT_MAX)) return refuse(ctx, form.badCount)
  const first = i + 2
  const end = first + count * form.step
  return end > args.argc ? refuse(ctx, 'ERR wrong number of arguments') : { first, end }
}

function refuse(ctx: ServerContext, error: string): null {
  ctx.reply.error(error)
  return null
}
