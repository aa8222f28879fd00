/** What the JSON commands share: their arguments, the document of a key, and its changes. */

import type { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import { ARENA_FULL } from '../../memory/reserve.ts'
import type { NodeContext } from '../../subsystems.ts'
import { type Edit, growthOf, outermost } from '../../values/json/documents.ts'
import { jsonType } from '../../values/json/json-type.ts'
import {
  DEPTH_MAX,
  DOCUMENT_BYTES_MAX,
  JsonError,
  LOADED_DEPTH_MAX,
  PATH_BYTES_MAX,
  tooDeep,
  tooLarge,
  workAllowed,
} from '../../values/json/limits.ts'
import type { Precision } from '../../values/json/numbers.ts'
import type { JsonValue } from '../../values/json/parse.ts'
import type { Path } from '../../values/json/path.ts'
import type { Scope } from '../../values/json/paths/scope.ts'
import type { JsonText } from '../../values/json/text.ts'
import { type Family, family } from '../family.ts'
import { hasLimits, hasRoom } from '../has-limits.ts'
import { exceedsMaxmemory, OVER_MAXMEMORY } from '../memory-limit.ts'

export const NO_KEY = "ERR could not perform this operation on a key that doesn't exist"

export const jsonCommand: Family<NodeContext> = family('json', JsonError)

/** The legacy path of the root if there is no such argument. */
export function pathAt(ctx: NodeContext, args: Args, i: number, mayProject = false): Path {
  return ctx.node.lazyCode
    .json()
    .parsePath(i < args.argc ? args.text(i, PATH_BYTES_MAX + 1) : '.', mayProject)
}

export function integerAt(args: Args, i: number): number {
  const n = args.long(i)
  if (Number.isNaN(n)) throw new JsonError(errors.notInteger)
  return n
}

/** Leaves the value in the parser. */
export function parseAt(ctx: NodeContext, args: Args, i: number, precision: Precision | null = null): void {
  const { parser } = ctx.values.documents
  const isLimited = hasLimits(ctx)
  if (isLimited && args.len[i]! > DOCUMENT_BYTES_MAX) throw tooLarge()
  parser.parse(args.buf, args.off[i]!, args.len[i]!, isLimited ? DEPTH_MAX : LOADED_DEPTH_MAX, precision)
  if (isLimited && parser.length > DOCUMENT_BYTES_MAX) throw tooLarge()
}

export function valueAt(ctx: NodeContext, args: Args, i: number): JsonValue {
  parseAt(ctx, args, i)
  return ctx.values.documents.parser.take()
}

/** The document of the key that has just been looked up with this result; null if there is none. */
export function documentOf(ctx: NodeContext, ref: number): JsonText | null {
  if (ref === 0) return null
  if (!ctx.holds(jsonType)) throw new JsonError(errors.wrongType)
  const text = ctx.values.documents.open(ctx.db)
  text.patterns = ctx.node.patterns
  if (hasLimits(ctx)) text.work = workAllowed(text.length)
  return text
}

export function readDocument(ctx: NodeContext, args: Args, i = 1): JsonText | null {
  return documentOf(ctx, ctx.db.read(args, i))
}

/** The document at argument 1, which must exist. */
export function writeDocument(ctx: NodeContext, args: Args): JsonText {
  const text = documentOf(ctx, ctx.db.write(args, 1))
  if (text === null) throw new JsonError(NO_KEY)
  return text
}

/** `depth` counts the objects and arrays around the place where the value goes. */
export function checkDepth(ctx: NodeContext, depth: number, value: Pick<JsonValue, 'depth'>): void {
  if (depth + value.depth > (hasLimits(ctx) ? DEPTH_MAX : LOADED_DEPTH_MAX)) throw tooDeep()
}

export function checkGrowth(ctx: NodeContext, text: JsonText, growth: number): void {
  if (growth > 0 && text.length + growth > DOCUMENT_BYTES_MAX && hasLimits(ctx)) throw tooLarge()
  if (exceedsMaxmemory(ctx, growth, text.length)) throw new JsonError(OVER_MAXMEMORY)
  // Pages that have split are half full.
  if (growth > 0 && !hasRoom(ctx, 2 * growth)) throw new JsonError(ARENA_FULL)
}

/** Makes the edits in the open document; false if there are none. */
export function edit(ctx: NodeContext, all: readonly Edit[]): boolean {
  const { documents } = ctx.values
  const edits = all.length < 2 ? all : outermost(all)
  if (edits.length === 0) return false
  checkGrowth(ctx, documents.text, growthOf(edits))
  documents.change(ctx.db, edits)
  return true
}

/** Reports a change of the key at argument i. A scope's new value is logged instead of the request. */
export function changed(ctx: NodeContext, args: Args, event: string, scope?: Scope, i = 1): void {
  if (scope !== undefined) {
    const text = ctx.values.documents.open(ctx.db)
    const log = ctx.logAs('JSON.SET')?.arg(args, i)
    log?.text(scope.path).bytes(text.slice(scope.at, text.end(scope.at)))
  }
  ctx.changed(args, i, 'd', event)
}

/** The scope of a write that replaces or creates the document. */
export function wholeScope(path: Path): Scope | undefined {
  return path.isNew ? { path: '$', at: 0 } : undefined
}

export function noPath({ source }: Path, or = ''): JsonError {
  return new JsonError(`ERR Path '${source.slice(0, SHOWN_MAX)}' does not exist${or}`)
}

const SHOWN_MAX = 256
