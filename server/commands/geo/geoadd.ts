/** GEOADD: a ZADD whose scores encode positions, and logged as such. */
import { command, oneKey } from '../../../shared/command/command.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { ServerContext } from '../../engine/context.ts'
import { Position, scoreOf } from '../../values/geo/position.ts'
import { addMembers, CH, NX, scoreRoom, XX } from '../sorted-set/add.ts'
import { readPosition } from './coordinates.ts'

export const geoadd = command<ServerContext>({
  name: 'GEOADD',
  group: 'geo',
  since: '3.2.0',
  arity: -5,
  summary: 'Puts named positions into a sorted set, encoded as scores.',
  complexity: 'O(M*log(N)) for M positions and a set of N.',
  syntax: 'key condition=[NX|XX]@6.2.0 [change=CH@6.2.0] (longitude:double latitude:double member)...',
  flags: ['write', 'denyoom'],
  history: [['6.2.0', 'New options: `CH`, `NX`, `XX`.']],
  keys: oneKey('RW', 'update'),
  run(ctx, args) {
    const { reply } = ctx
    ctx.brief = true
    let options = 0
    let first = 2
    for (let option = 0; first < args.argc; first++, options |= option) {
      option = args.is(first, 'NX') ? NX : args.is(first, 'XX') ? XX : args.is(first, 'CH') ? CH : 0
      if (option === 0) break
    }
    const items = (args.argc - first) / 3
    const both = NX | XX
    if (items === 0 || !Number.isInteger(items) || (options & both) === both)
      return reply.error(errors.syntax)
    const scores = scoreRoom(items)
    for (let i = 0; i < items; i++) {
      if (!readPosition(ctx, args, first + 3 * i, position)) return
      scores[i] = scoreOf(position.longitude, position.latitude)
    }
    addMembers(ctx, args, first + 2, 3, items, options)
    if (ctx.dirty > 0) logZadd(ctx, args, first, scores)
  },
})

/** Logs the ZADD of the same members; the first position is at argument `first`. */
function logZadd(ctx: ServerContext, args: Args, first: number, scores: Float64Array): void {
  const log = ctx.logAs('ZADD')?.args(args, 1, first)
  for (let i = 0, at = first; at < args.argc; i++, at += 3) log?.number(scores[i]!).arg(args, at + 2)
}

const position = new Position()
