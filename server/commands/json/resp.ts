import { oneKey } from '../../../shared/command/command.ts'
import { select } from '../../values/json/select.ts'
import { jsonCommand, noPath, pathAt, readDocument } from './document.ts'
import { replyEach } from './each-match.ts'
import { admit, replyValue } from './reply-value.ts'

export const jsonResp = jsonCommand({
  name: 'JSON.RESP',
  arity: -2,
  summary: 'Gives the values at a path as nested replies instead of text.',
  complexity: 'O(P+V) for P bytes that the path passes and V bytes of values.',
  syntax: 'key [path]',
  flags: ['readonly'],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    const path = pathAt(args, 2)
    const text = readDocument(ctx, args)
    if (text === null) return ctx.reply.null()
    const matches = select(text, path.steps).slice(0, path.isLegacy ? 1 : undefined)
    if (path.isLegacy && matches.length === 0) throw noPath(path)
    admit(text, matches)
    replyEach(ctx, path, matches, ({ at }) => replyValue(ctx.reply, text, at, 'RESP'))
  },
})
