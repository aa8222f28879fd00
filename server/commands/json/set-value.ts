/** Puts a value at a path, for JSON.SET, JSON.MSET and JSON.MERGE. */
import type { NodeContext } from '../../subsystems.ts'
import { type Edit, PACKED_MAX } from '../../values/json/documents.ts'
import { JsonError } from '../../values/json/limits.ts'
import type { JsonValue } from '../../values/json/parse.ts'
import { select } from '../../values/json/select.ts'
import type { JsonText } from '../../values/json/text.ts'
import { type } from '../../values/type-numbers.ts'
import { checkDepth } from './document.ts'
import { isStatic, type Target } from './target.ts'

export const NOT_AT_ROOT = 'ERR new objects must be created at the root'

/** Makes `bytes[0, length)` the document of the key looked up last, which keeps its expiry. */
export function setRoot(
  { db, values }: NodeContext,
  exists: boolean,
  bytes: Uint8Array,
  length: number,
): void {
  const room = length > PACKED_MAX ? 0 : length
  if (exists) db.renew(room)
  else db.create(type.module, room, -1)
  values.documents.store(db, bytes, length)
}

/** The edits for a path that is not the root. */
export function setting(
  ctx: NodeContext,
  text: JsonText,
  target: Target,
  value: JsonValue,
  only: 'NX' | 'XX' | null,
): Edit[] {
  const { matches } = target
  if (matches.length === 0) return only === 'XX' ? [] : adding(ctx, text, target, value)
  if (only === 'NX') {
    checkStatic(target)
    return []
  }
  return matches.map(({ at, depth }) => {
    checkDepth(ctx, depth, value)
    return { from: at, to: text.end(at), bytes: value.bytes }
  })
}

/** For a path without a match: the edit that adds its last name to an object, if there is that object. */
export function adding(ctx: NodeContext, text: JsonText, target: Target, value: JsonValue): Edit[] {
  checkStatic(target)
  const last = target.steps.at(-1)!.selectors[0]!
  if (last.is !== 'name') throw new JsonError('ERR array index out of range')
  const [parent] = select(text, target.steps.slice(0, -1))
  if (parent === undefined || text.kind(parent.at) !== 'object') return []
  checkDepth(ctx, parent.depth + 1, value)
  const end = text.end(parent.at) - 1
  const comma = text.first(parent.at) < 0 ? '' : ','
  const bytes = Buffer.concat([Buffer.from(comma), last.name, Buffer.from(':'), value.bytes])
  return [{ from: end, to: end, bytes }]
}

function checkStatic({ steps }: Target): void {
  if (!isStatic(steps)) throw new JsonError('Err wrong static path')
}
