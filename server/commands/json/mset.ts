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
import { targetOf } from './target.ts'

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
      const more = growthOf(
        checking.on(text, () => setting(ctx, text, targetOf(ctx, text, path), value, null)),
      )
      checkGrowth(ctx, text, more)
      growth += Math.max(0, more)
      return { i, path, value }
    })
    ctx.server.keyspace.arena.demand(2 * growth)
    // If one write may be logged by its result, each is logged by itself, which keeps their order.
    const logsEach = writes.some(({ path }) => path.isNew || path.loggedSteps !== null)
    const made = writes.filter(write => make(ctx, args, write, making, logsEach))
    if (made.length === writes.length) return ctx.reply.ok()
    // Replicas have no limits, and might make the others too.
    if (made.length > 0 && !logsEach) logWrites(ctx, args, made)
    ctx.reply.null()
  },
})

interface Write {
  /** The argument with the key. */
  readonly i: number
  readonly path: Path
  readonly value: JsonValue
}

function logWrites(ctx: NodeContext, args: Args, writes: readonly Write[]): void {
  const log = ctx.logAs('JSON.MSET')
  for (const { i } of writes) for (let n = 0; n < 3; n++) log?.arg(args, i + n)
}

/** False if the path leads nowhere, or an earlier write to the same key has made this one impossible. */
function make(ctx: NodeContext, args: Args, write: Write, work: SharedWork, logs: boolean): boolean {
  const { i, path, value } = write
  const text = documentOf(ctx, ctx.db.writeAgain(args, i))
  let scope = wholeScope(path)
  try {
    if (path.steps.length === 0) setRoot(ctx, text !== null, value.bytes, value.bytes.length)
    else {
      const [edits, scopeOf] = work.on(text!, () => {
        const target = targetOf(ctx, text!, path)
        return [setting(ctx, text!, target, value, null), target.scopeOf] as const
      })
      scope = scopeOf?.(text!, edits)
      if (!edit(ctx, edits)) return false
    }
  } catch (error) {
    if (error instanceof JsonError) return false
    throw error
  }
  if (logs && scope === undefined) logWrites(ctx, args, [write])
  changed(ctx, args, 'json.mset', scope, i)
  return true
}
