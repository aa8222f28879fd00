/** FT.TAGVALS: the tags of a field, in order. */
import { bytesOf } from './aggregate/value.ts'
import type { Index } from './index/index.ts'
import type { Field } from './schema/definition.ts'
import { Pace, type Steps } from './steps.ts'
import { batchesOf } from './storage/rows.ts'
import { NO_TERM, tagSpace } from './storage/terms.ts'
import type { Visibility } from './visibility.ts'

/** In units of `Pace`. */
const BYTES_PER_UNIT = 256

export function* tagValues(index: Index, { number }: Field, visibility: Visibility): Steps<string[]> {
  yield* index.catchUp(number + 1)
  using budget = index.newBudget()
  const pace = new Pace()
  const tags: string[] = []
  for (const batch of index.store.terms.walk(tagSpace(number), '')) {
    for (const [, tag] of batch) {
      pace.spend(tag.length / BYTES_PER_UNIT)
      if (!visibility.includesAll && !(yield* isSeen(index, tagSpace(number), tag, visibility, pace)))
        continue
      budget.take(bytesOf(tag))
      tags.push(tag)
    }
    if (pace.isDue(batch.length)) yield* index.pause()
  }
  return tags
}

/** Whether a document with this tag is visible. */
function* isSeen(
  index: Index,
  space: string,
  tag: string,
  visibility: Visibility,
  pace: Pace,
): Steps<boolean> {
  const { documents, terms } = index.store
  if (pace.isDue()) yield* index.pause()
  const term = terms.find(space, tag)
  if (term === NO_TERM) return false
  for (const ids of batchesOf(terms.members(term))) {
    if (terms.find(space, tag) !== term) return false
    pace.spend(ids.length)
    if (ids.some(id => visibility.includes(documents.nameOf(id)))) return true
    if (pace.isDue()) yield* index.pause()
  }
  return false
}
