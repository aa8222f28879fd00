/**
 * The commands that read or change all matches of one kind. For a `$` path the reply has an entry for each
 * match, with a null for one of another kind. For a legacy path it is one entry, or an error.
 */
import type { Args } from '../../../shared/resp/args.ts'
import type { NodeContext } from '../../subsystems.ts'
import type { Edit } from '../../values/json/documents.ts'
import { JsonError } from '../../values/json/limits.ts'
import type { Path } from '../../values/json/path.ts'
import { type Match, select } from '../../values/json/select.ts'
import type { JsonText, Kind } from '../../values/json/text.ts'
import { changed, edit, noPath, writeDocument } from './document.ts'
import { targetOf } from './target.ts'

/** The endings of Redis's errors, which clients look for. */
const OR_NOT: Readonly<Record<Kind, string>> = {
  array: ' or not an array',
  object: ' or not an object',
  string: ' or not a string',
  boolean: ' or not a bool',
  number: ' or does not contains a number',
  null: '',
}

export function wrongKind(path: Path, kind: Kind): JsonError {
  return noPath(path, OR_NOT[kind])
}

/** A legacy path stands for its first match. */
export function readEach<T>(text: JsonText, path: Path, kind: Kind, read: (at: number) => T): (T | null)[] {
  const matches = select(text, path.steps)
  if (!path.isLegacy) return matches.map(({ at }) => (text.kind(at) === kind ? read(at) : null))
  const [first] = matches
  if (first === undefined) throw noPath(path)
  if (text.kind(first.at) === kind) return [read(first.at)]
  throw new JsonError(
    `WRONGTYPE wrong type of path value - expected ${kind} but found ${text.typeName(first.at)}`,
  )
}

/**
 * Changes the document at argument 1. `change` adds its edits, which are made together afterwards. A legacy
 * path changes all its matches, and has the result of the last.
 */
export function changeEach<T>(
  ctx: NodeContext,
  args: Args,
  { path, kind, event }: { path: Path; kind: Kind; event: string },
  change: (text: JsonText, match: Match, edits: Edit[]) => T,
): (T | null)[] {
  const text = writeDocument(ctx, args)
  const { matches: all, scopeOf } = targetOf(ctx, text, path)
  const matches = path.isLegacy ? all.filter(({ at }) => text.kind(at) === kind) : all
  if (path.isLegacy && matches.length === 0) throw wrongKind(path, kind)
  const edits: Edit[] = []
  const results = matches.map(match => (text.kind(match.at) === kind ? change(text, match, edits) : null))
  const scope = scopeOf?.(text, matches)
  if (edit(ctx, edits)) changed(ctx, args, event, scope)
  return path.isLegacy ? results.slice(-1) : results
}

export function replyEach<T>(
  { reply }: NodeContext,
  path: Pick<Path, 'isLegacy'>,
  results: readonly (T | null)[],
  write: (result: T) => void,
): void {
  if (!path.isLegacy) reply.array(results.length)
  for (const result of results) {
    if (result === null) reply.null()
    else write(result)
  }
}

export function replyIntegers(ctx: NodeContext, path: Path, results: readonly (number | null)[]): void {
  replyEach(ctx, path, results, n => ctx.reply.integer(n))
}
