import { oneKey } from '../../../shared/command/command.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import { JsonError } from '../../values/json/limits.ts'
import { PRECISIONS, type Precision } from '../../values/json/numbers.ts'
import { changed, documentOf, edit, jsonCommand, parseAt, pathAt, wholeScope } from './document.ts'
import { formatAt } from './reply-value.ts'
import { NOT_AT_ROOT, setRoot, setting } from './set-value.ts'
import { targetOf } from './target.ts'

export const jsonSet = jsonCommand({
  name: 'JSON.SET',
  arity: -4,
  summary: 'Puts a value at a path of a document, or creates the document.',
  complexity: 'O(P+V) for P bytes that the path passes and V bytes of values.',
  syntax: 'key path value [condition=(NX|XX)] [FPHA precision@8.8.0]',
  flags: ['write', 'denyoom'],
  keys: oneKey('RW', 'update'),
  run(ctx, args) {
    const { only, precision } = readOptions(args)
    const path = pathAt(ctx, args, 2)
    const { parser } = ctx.values.documents
    const text = documentOf(ctx, ctx.db.write(args, 1))
    parseAt(ctx, args, 3, precision)
    if (only === 'XX' && text === null) return ctx.reply.null()
    let scope = wholeScope(path)
    if (path.steps.length === 0) {
      if (only === 'NX' && text !== null) return ctx.reply.null()
      setRoot(ctx, text !== null, parser.out, parser.length)
      parser.release()
    } else if (text === null) throw new JsonError(NOT_AT_ROOT)
    else {
      const target = targetOf(ctx, text, path)
      const edits = setting(ctx, text, target, parser.take(), only)
      scope = target.scopeOf?.(text, edits)
      if (!edit(ctx, edits)) return ctx.reply.null()
    }
    changed(ctx, args, 'json.set', scope)
    ctx.reply.ok()
  },
})

interface Options {
  only: 'NX' | 'XX' | null
  precision: Precision | null
}

function readOptions(args: Args): Options {
  const options: Options = { only: null, precision: null }
  for (let i = 4; i < args.argc; i++) {
    const word = args.keyword(i)
    if ((word === 'NX' || word === 'XX') && options.only === null) options.only = word
    else if (word === 'FPHA' && ++i < args.argc) {
      if (!Object.hasOwn(PRECISIONS, args.keyword(i))) throw new JsonError('ERR invalid FPHA type')
      options.precision = args.keyword(i) as Precision
    } else if (word === 'FORMAT' && ++i < args.argc) formatAt(args, i, 'STRINGS')
    else throw new JsonError(errors.syntax)
  }
  return options
}
