import { oneKey } from '../../../shared/command/command.ts'
import { select } from '../../values/json/select.ts'
import { jsonCommand, pathAt, readDocument } from './document.ts'
import { readEach, replyIntegers, wrongKind } from './each-match.ts'

export const jsonObjlen = jsonCommand({
  name: 'JSON.OBJLEN',
  arity: -2,
  summary: 'Counts the members of each object at a path.',
  complexity: 'O(P) for P bytes that the path passes.',
  syntax: 'key [path]',
  flags: ['readonly'],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    const path = pathAt(ctx, args, 2)
    const text = readDocument(ctx, args)
    if (text === null && !path.isLegacy) throw wrongKind(path, 'object')
    if (text === null) return ctx.reply.null()
    if (path.isLegacy && select(text, path.steps).length === 0) return ctx.reply.null()
    replyIntegers(
      ctx,
      path,
      readEach(text, path, 'object', at => text.size(at)),
    )
  },
})
