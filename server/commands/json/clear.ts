import { latin1Bytes } from '../../../shared/bytes/text.ts'
import { oneKey } from '../../../shared/command/command.ts'
import { errors } from '../../../shared/resp/errors.ts'
import { type Edit, outermost } from '../../values/json/documents.ts'
import { JsonError } from '../../values/json/limits.ts'
import { changed, edit, jsonCommand, pathAt, writeDocument } from './document.ts'
import { targetOf } from './target.ts'

export const jsonClear = jsonCommand({
  name: 'JSON.CLEAR',
  arity: -2,
  summary: 'Empties the objects and arrays at a path, sets the numbers there to 0, and counts them.',
  complexity: 'O(P) for P bytes that the path passes.',
  syntax: 'key [path]',
  flags: ['write'],
  keys: oneKey('RW', 'access', 'update'),
  run(ctx, args) {
    if (args.argc > 3) throw new JsonError(errors.syntax)
    const path = pathAt(ctx, args, 2)
    const text = writeDocument(ctx, args)
    const { matches, scopeOf } = targetOf(ctx, text, path)
    const edits = matches.flatMap(({ at }): Edit[] => {
      const kind = text.kind(at)
      if (kind === 'number')
        return text.source(at) === '0' ? [] : [{ from: at, to: text.end(at), bytes: ZERO }]
      const hasContents = (kind === 'object' || kind === 'array') && text.first(at) >= 0
      return hasContents
        ? [{ from: at, to: text.end(at), bytes: latin1Bytes(kind === 'array' ? '[]' : '{}') }]
        : []
    })
    const scope = scopeOf?.(text, edits)
    if (edit(ctx, edits)) changed(ctx, args, 'json.clear', scope)
    ctx.reply.integer(outermost(edits).length)
  },
})

const ZERO = latin1Bytes('0')
