import { manyKeys } from '../../../shared/command/command.ts'
import { growthOf } from '../../values/json/documents.ts'
import { JsonError } from '../../values/json/limits.ts'
import { changed, checkGrowth, documentOf, edit, jsonCommand, pathAt, valueAt } from './document.ts'
import { NOT_AT_ROOT, setRoot, setting } from './set-value.ts'

export const jsonMset = jsonCommand({
  name: 'JSON.MSET',
  arity: -4,
  summary: 'Puts values at paths of several documents, after checking all of them.',
  complexity: 'O(P+V) for P bytes that the path passes and V bytes of values.',
  syntax: '(key path value)...',
  flags: ['write', 'denyoom'],
  keys: manyKeys(1, 3, 'RW', 'update'),
  run(ctx, args) {
    if (args.argc % 3 !== 1) throw new JsonError("ERR wrong number of arguments for 'json.mset' command")
    const writes = Array.from({ length: (args.argc - 1) / 3 }, (_, n) => {
      const i = 1 + 3 * n
      const [path, value] = [pathAt(args, i + 1), valueAt(ctx, args, i + 2)]
      const text = documentOf(ctx, ctx.db.write(args, i))
      if (path.steps.length === 0) return { i, path, value }
      if (text === null) throw new JsonError(NOT_AT_ROOT)
      checkGrowth(ctx, text, growthOf(setting(ctx, text, path, value, null)))
      return { i, path, value }
    })
    for (const { i, path, value } of writes) {
      const text = documentOf(ctx, ctx.db.writeAgain(args, i))
      try {
        if (path.steps.length === 0) setRoot(ctx, text !== null, value.bytes, value.bytes.length)
        else if (!edit(ctx, setting(ctx, text!, path, value, null))) continue
      } catch (error) {
        // An earlier write to the same key has made this one fail. Replicas get those that were made.
        const log = ctx.logAs('JSON.MSET')
        for (let k = 1; k < i; k++) log?.arg(args, k)
        throw error
      }
      changed(ctx, args, 'json.mset', i)
    }
    ctx.reply.ok()
  },
})
