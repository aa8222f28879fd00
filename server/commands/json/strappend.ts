import { oneKey } from '../../../shared/command/command.ts'
import { JsonError } from '../../values/json/limits.ts'
import { JsonText } from '../../values/json/text.ts'
import { jsonCommand, pathAt, valueAt } from './document.ts'
import { changeEach, replyIntegers } from './each-match.ts'

export const jsonStrappend = jsonCommand({
  name: 'JSON.STRAPPEND',
  arity: -3,
  summary: 'Adds a JSON string to the end of each string at a path.',
  complexity: 'O(P+V) for P bytes that the path passes and V bytes of values.',
  syntax: 'key [path] value',
  flags: ['write', 'denyoom'],
  keys: oneKey('RW', 'access', 'update'),
  run(ctx, args) {
    const path = args.argc > 3 ? pathAt(ctx, args, 2) : ctx.node.lazyCode.json().parsePath('.')
    const value = JsonText.of(valueAt(ctx, args, Math.min(args.argc - 1, 3)).bytes)
    if (value.kind(0) !== 'string')
      throw new JsonError(
        `WRONGTYPE wrong type of path value - expected string but found ${value.typeName(0)}`,
      )
    const [bytes, added] = [value.slice(1, value.length - 1), value.string(0).length]
    const lengths = changeEach(
      ctx,
      args,
      { path, kind: 'string', event: 'json.strappend' },
      (text, { at }, edits) => {
        const end = text.end(at) - 1
        edits.push({ from: end, to: end, bytes })
        return text.string(at).length + added
      },
    )
    replyIntegers(ctx, path, lengths)
  },
})
