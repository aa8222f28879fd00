import { oneKey } from '../../../shared/command/command.ts'
import { wrongArity } from '../../../shared/resp/errors.ts'
import { removals } from '../../values/json/documents.ts'
import { JsonError } from '../../values/json/limits.ts'
import { JsonText } from '../../values/json/text.ts'
import { jsonCommand, pathAt } from './document.ts'
import { changeEach, replyEach } from './each-match.ts'
import { formatAt, NEEDS_RESP3, replyValue } from './reply-value.ts'

export const jsonArrpop = jsonCommand({
  name: 'JSON.ARRPOP',
  arity: -2,
  summary: 'Takes an element out of each array at a path: the last, or the one nearest to an index.',
  complexity: 'O(P+V) for P bytes that the path passes and V bytes of values.',
  syntax: 'key [FORMAT format] [path [index:integer]]',
  flags: ['write'],
  keys: oneKey('RW', 'access', 'delete'),
  run(ctx, args) {
    const { reply } = ctx
    const hasFormat = args.argc > 3 && args.is(2, 'FORMAT')
    const format = hasFormat ? formatAt(args, 3, 'STRING') : 'STRINGS'
    if (hasFormat && !reply.resp3) throw new JsonError(NEEDS_RESP3)
    const i = hasFormat ? 4 : 2
    if (args.argc > i + 2) throw new JsonError(wrongArity('json.arrpop'))
    const path = pathAt(ctx, args, i)
    if (path.isLegacy && format !== 'STRINGS')
      throw new JsonError('ERR FORMAT EXPAND needs a path that begins with $')
    // As in Redis, an index that is no integer means the last element.
    const index = i + 1 < args.argc ? Number(args.int64(i + 1) ?? -1) : -1
    const popped = changeEach(
      ctx,
      args,
      { path, kind: 'array', event: 'json.arrpop' },
      (text, { at }, edits) => {
        const size = text.size(at)
        if (size === 0) return null
        const from = text.element(at, Math.max(0, Math.min(index < 0 ? size + index : index, size - 1)))
        const to = text.end(from)
        edits.push(...removals(text, [{ from, to }]))
        return JsonText.of(Buffer.from(text.slice(from, to)))
      },
    )
    // Replicas read the log in RESP2, and must not take the path for the option.
    if (hasFormat && ctx.logged === null && popped.some(value => value !== null))
      ctx
        .logAs('JSON.ARRPOP')
        ?.arg(args, 1)
        .text(/^format$/i.test(path.source) ? `.${path.source}` : path.source)
        .text(String(BigInt(Math.max(-(2 ** 53), Math.min(index, 2 ** 53)))))
    replyEach(ctx, path, popped, value => replyValue(reply, value, 0, format))
  },
})
