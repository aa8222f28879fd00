import { oneKey } from '../../../shared/command/command.ts'
import { JsonError } from '../../values/json/limits.ts'
import { select } from '../../values/json/select.ts'
import { jsonCommand, NO_KEY, pathAt, readDocument } from './document.ts'
import { readEach, replyEach, wrongKind } from './each-match.ts'

export const jsonObjkeys = jsonCommand({
  name: 'JSON.OBJKEYS',
  arity: -2,
  summary: 'Lists the names in each object at a path.',
  complexity: 'O(P+V) for P bytes that the path passes and V bytes of values.',
  syntax: 'key [path]',
  flags: ['readonly'],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    const path = pathAt(ctx, args, 2)
    const text = readDocument(ctx, args)
    if (text === null && !path.isLegacy) throw new JsonError(NO_KEY)
    if (text === null) return ctx.reply.null()
    if (path.isLegacy) {
      const [first] = select(text, path.steps)
      if (first === undefined) return ctx.reply.null()
      if (text.kind(first.at) !== 'object') throw wrongKind(path, 'object')
    }
    const results = readEach(text, path, 'object', at => text.children(at).map(name => text.string(name)))
    replyEach(ctx, path, results, names => {
      ctx.reply.array(names.length)
      for (const name of names) ctx.reply.bulkText(name)
    })
  },
})
