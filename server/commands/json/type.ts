import { oneKey } from '../../../shared/command/command.ts'
import { select } from '../../values/json/select.ts'
import { jsonCommand, pathAt, readDocument } from './document.ts'
import { replyEach } from './each-match.ts'

export const jsonType = jsonCommand({
  name: 'JSON.TYPE',
  arity: -2,
  summary: 'Names the kind of each value at a path.',
  complexity: 'O(P) for P bytes that the path passes.',
  syntax: 'key [path]',
  flags: ['readonly'],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    const path = pathAt(ctx, args, 2)
    const text = readDocument(ctx, args)
    const names = text && select(text, path.steps).map(({ at }) => text.typeName(at))
    if (ctx.reply.resp3) ctx.reply.array(1)
    if (names === null) return ctx.reply.null()
    replyEach(ctx, path, path.isLegacy ? [names[0] ?? null] : names, name => ctx.reply.bulkText(name))
  },
})
