/** Reads the suggestions of Redis's FT.SUGADD into a sorted set. */
import { latin1, latin1Bytes } from '../../../shared/bytes/text.ts'
import type { Source } from '../../values/paged/paged-type.ts'
import { memberOf } from '../../values/sorted-set/suggestion.ts'
import { moduleName, moduleVersion } from '../paged/module-id.ts'

export const SUGGESTIONS_TYPE = 'trietype0'
/** The first version with each. */
const since = { payloads: 1, counts: 2 }

export function isSuggestions(id: bigint): boolean {
  return moduleVersion(id) <= since.counts && moduleName(id) === SUGGESTIONS_TYPE
}

/** Into the sorted set that is open in `source.values`. */
export function* readSuggestions(source: Source): Generator<void> {
  const count = yield* source.take(items => items.integer())
  for (let age = 0; age < count; age++) {
    const member = yield* source.take(items => {
      const text = latin1(items.string()).split('\0', 1)[0]!
      const weight = items.double()
      const payload = source.version >= since.payloads ? latin1(items.string()).slice(0, -1) : ''
      if (source.version >= since.counts) items.integer()
      return text === '' ? null : memberOf({ text, weight, age, payload })
    })
    if (member !== null) source.values.zsets.add(latin1Bytes(member), 0, member.length, 0)
  }
}
