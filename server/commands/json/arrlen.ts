import { oneKey } from '../../../shared/command/command.ts'
import { JsonError } from '../../values/json/limits.ts'
import { select } from '../../values/json/select.ts'
import { jsonCommand, NO_KEY, pathAt, readDocument } from './document.ts'
import { readEach, replyIntegers, wrongKind } from './each-match.ts'

export const jsonArrlen = jsonCommand({
  name: 'JSON.ARRLEN',
  arity: -2,
  summary: 'Counts the elements of each array at a path.',
  complexity: 'O(P) for P bytes that the path passes.',
  syntax: 'key [path]',
  flags: ['readonly'],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    const path = pathAt(ctx, args, 2)
    const text = readDocument(ctx, args)
    if (text === null && !path.isLegacy) throw new JsonError(NO_KEY)
    if (text === null) return ctx.reply.null()
    if (
      path.isLegacy &&
      select(text, path.steps)
        .slice(0, 1)
        .some(({ at }) => text.kind(at) !== 'array')
    )
      throw wrongKind(path, 'array')
    replyIntegers(
      ctx,
      path,
      readEach(text, path, 'array', at => text.size(at)),
    )
  },
})
