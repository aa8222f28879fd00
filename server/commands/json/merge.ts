import { oneKey } from '../../../shared/command/command.ts'
import type { NodeContext } from '../../subsystems.ts'
import type { Edit } from '../../values/json/documents.ts'
import { JsonError } from '../../values/json/limits.ts'
import { merge } from '../../values/json/merge.ts'
import type { Match } from '../../values/json/select.ts'
import { JsonText, PAGE_BYTES } from '../../values/json/text.ts'
import {
  changed,
  checkDepth,
  checkGrowth,
  documentOf,
  edit,
  jsonCommand,
  pathAt,
  valueAt,
  wholeScope,
} from './document.ts'
import { adding, NOT_AT_ROOT, setRoot } from './set-value.ts'
import { targetOf } from './target.ts'

export const jsonMerge = jsonCommand({
  name: 'JSON.MERGE',
  arity: 4,
  summary: 'Applies a merge patch (RFC 7396) to the values at a path.',
  complexity: 'O(P+V) for P bytes that the path passes and V bytes of values.',
  syntax: 'key path value',
  flags: ['write', 'denyoom'],
  keys: oneKey('RW', 'update'),
  run(ctx, args) {
    const [path, value] = [pathAt(ctx, args, 2), valueAt(ctx, args, 3)]
    const text = documentOf(ctx, ctx.db.write(args, 1))
    let scope = wholeScope(path)
    if (text === null) {
      if (path.steps.length > 0) throw new JsonError(NOT_AT_ROOT)
      setRoot(ctx, false, value.bytes, value.bytes.length)
    } else {
      const target = targetOf(ctx, text, path)
      const matches = target.matches.sort((a, b) => a.at - b.at)
      for (const { depth } of matches) checkDepth(ctx, depth, value)
      const added = matches.length > 0 ? [] : adding(ctx, text, target, value)
      scope = target.scopeOf?.(text, matches.length > 0 ? matches : added)
      if (matches.length > 0) mergeAll(ctx, text, matches, JsonText.of(value.bytes))
      else if (!edit(ctx, added)) return ctx.reply.null()
    }
    changed(ctx, args, 'json.merge', scope)
    ctx.reply.ok()
  },
})

/** If one match lies in another, they are patched one at a time from the last, which moves no earlier one. */
function mergeAll(ctx: NodeContext, text: JsonText, matches: readonly Match[], patch: JsonText): void {
  const areNested = matches.some(({ at }, n) => n > 0 && at < text.end(matches[n - 1]!.at))
  text.spend((matches.length - 1) * (patch.length + (areNested ? PAGE_BYTES : 0)))
  if (areNested) checkGrowth(ctx, text, matches.length * patch.length)
  for (const group of areNested ? matches.map(match => [match]).reverse() : [matches]) {
    const edits: Edit[] = []
    if (areNested) ctx.values.documents.open(ctx.db)
    for (const { at } of group) merge(text, at, patch, 0, edits)
    edit(ctx, edits)
  }
}
