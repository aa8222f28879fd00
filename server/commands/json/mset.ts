import { manyKeys } from '../../../shared/command/command.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { wrongArity } from '../../../shared/resp/errors.ts'
import type { NodeContext } from '../../subsystems.ts'
import { growthOf } from '../../values/json/documents.ts'
import { JsonError } from '../../values/json/limits.ts'
import type { JsonValue } from '../../values/json/parse.ts'
import type { Path } from '../../values/json/path.ts'
import {
  changed,
  checkGrowth,
  documentOf,
  edit,
  jsonCommand,
  pathAt,
  valueAt,
  wholeScope,
} from './document.ts'
import { NOT_AT_ROOT, setRoot, setting } from './set-value.ts'
import { SharedWork } from './shared-work.ts'

export const jsonMset = jsonCommand({
  name: 'JSON.MSET',
  arity: -4,
  summary: 'Puts values at paths of several documents, after checking all of them.',
  complexity: 'O(P+V) for P bytes that the path passes and V bytes of values.',
  syntax: '(key path value)...',
  flags: ['write', 'denyoom'],
  keys: manyKeys(1, 3, 'RW', 'update'),
  run(ctx, args) {
    if (args.argc % 3 !== 1) throw new JsonError(wrongArity('json.mset'))
    const [checking, making] = [new SharedWork(), new SharedWork()]
    let growth = 0
    const writes = Array.from({ length: (args.argc - 1) / 3 }, (_, n): Write => {
      const i = 1 + 3 * n
      const [path, value] = [pathAt(ctx, args, i + 1), valueAt(ctx, args, i + 2)]
      const text = documentOf(ctx, ctx.db.write(args, i))
      if (path.steps.length === 0) return { i, path, value }
      if (text === null) throw new JsonError(NOT_AT_ROOT)
      const more = growthOf(checking.on(text, () => setting(ctx, text, path, value, null)))
      checkGrowth(ctx, text, more)
      growth += Math.max(0, more)
      return { i, path, value }
    })
    ctx.server.keyspace.arena.demand(2 * growth)
    // If one write is logged by its result, so are all, which keeps their order.
    const scopeOf = writes.find(({ path }) => path.scopeOf !== null)?.path.scopeOf
    if (scopeOf) for (const write of writes) write.path = { ...write.path, scopeOf }
    const made = writes.filter(write => make(ctx, args, write, making))
    if (made.length === writes.length) return ctx.reply.ok()
    // Replicas have no limits, and might make the others too.
    const log = made.length === 0 || scopeOf ? null : ctx.logAs('JSON.MSET')
    for (const { i } of made)
      log
        ?.arg(args, i)
        .arg(args, i + 1)
        .arg(args, i + 2)
    ctx.reply.null()
  },
})

interface Write {
  /** The argument with the key. */
  readonly i: number
  path: Path
  readonly value: JsonValue
}

/** False if the path leads nowhere, or an earlier write to the same key has made this one impossible. */
function make(ctx: NodeContext, args: Args, { i, path, value }: Write, work: SharedWork): boolean {
  const text = documentOf(ctx, ctx.db.writeAgain(args, i))
  let scope = wholeScope(path)
  try {
    if (path.steps.length === 0) setRoot(ctx, text !== null, value.bytes, value.bytes.length)
    else {
      const edits = work.on(text!, () => setting(ctx, text!, path, value, null))
      scope = path.scopeOf?.(text!, edits)
      if (!edit(ctx, edits)) return false
    }
  } catch (error) {
    if (error instanceof JsonError) return false
    throw error
  }
  changed(ctx, args, 'json.mset', scope, i)
  return true
}
