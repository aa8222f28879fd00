import { oneKey } from '../../../shared/command/command.ts'
import { jsonCommand, noPath, pathAt, readDocument } from './document.ts'
import { replyEach } from './each-match.ts'
import { admit, find, replyValue } from './reply-value.ts'

export const jsonResp = jsonCommand({
  name: 'JSON.RESP',
  arity: -2,
  summary: 'Gives the values at a path as nested replies instead of text.',
  complexity: 'O(P+V) for P bytes that the path passes and V bytes of values.',
  syntax: 'key [path]',
  flags: ['readonly'],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    const path = pathAt(ctx, args, 2, true)
    const text = readDocument(ctx, args)
    if (text === null) return ctx.reply.null()
    const found = find(text, path)
    const matches = found.matches.slice(0, found.isLegacy ? 1 : undefined)
    if (found.isLegacy && matches.length === 0) throw noPath(path)
    admit([{ ...found, matches }])
    replyEach(ctx, found, matches, ({ at }) => replyValue(ctx.reply, found.text, at, 'RESP'))
  },
})
