import { oneKey } from '../../../shared/command/command.ts'
import { growthOf, NO_BYTES, outermost, removals } from '../../values/json/documents.ts'
import { changed, documentOf, edit, jsonCommand, pathAt } from './document.ts'
import { targetOf } from './target.ts'

export const jsonDel = jsonCommand({
  name: 'JSON.DEL',
  arity: -2,
  summary: 'Removes the values at a path and counts them; the key goes with its root or its last value.',
  complexity: 'O(P) for P bytes that the path passes.',
  syntax: 'key [path]',
  flags: ['write'],
  keys: oneKey('RW', 'delete'),
  run(ctx, args) {
    const path = pathAt(ctx, args, 2)
    const text = documentOf(ctx, ctx.db.write(args, 1))
    if (text === null) return ctx.reply.integer(0)
    const { matches, scopeOf } = targetOf(ctx, text, path)
    const spans = matches.map(({ from }) => ({ from, to: text.end(from), bytes: NO_BYTES }))
    const removed = outermost(spans)
    if (removed.length > 0) {
      const edits = path.steps.length === 0 ? removed : removals(text, removed)
      if (text.length + growthOf(edits) <= '{}'.length) {
        ctx.db.remove()
        if (scopeOf !== null) ctx.logAs('JSON.DEL')?.arg(args, 1)
        changed(ctx, args, 'json.del')
      } else {
        // The byte before a member or element belongs to what holds it.
        const scope = scopeOf?.(
          text,
          removed.map(({ from }) => ({ at: from - 1 })),
        )
        edit(ctx, edits)
        changed(ctx, args, 'json.del', scope)
      }
    }
    ctx.reply.integer(removed.length)
  },
})
