import { oneKey } from '../../../shared/command/command.ts'
import { JsonError } from '../../values/json/limits.ts'
import { jsonCommand, NO_KEY, pathAt, readDocument } from './document.ts'
import { readEach, replyIntegers } from './each-match.ts'

export const jsonStrlen = jsonCommand({
  name: 'JSON.STRLEN',
  arity: -2,
  summary: 'Gives the number of bytes in each string at a path.',
  complexity: 'O(P) for P bytes that the path passes.',
  syntax: 'key [path]',
  flags: ['readonly'],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    const path = pathAt(ctx, args, 2)
    const text = readDocument(ctx, args)
    if (text === null && !path.isLegacy) throw new JsonError(NO_KEY)
    if (text === null) return ctx.reply.null()
    replyIntegers(
      ctx,
      path,
      readEach(text, path, 'string', at => text.string(at).length),
    )
  },
})
