/**
 * How metadata is stored. A change is a list of words, each written as its length, a colon and its bytes:
 *
 *   SET kind name version value
 *   DEL kind name
 *   CLEAR
 *
 * In the log a change is the control record `PING "holdfast-metadata <words>"`. It has a kind of its own,
 * because release 0.1.0 would fail on an unknown command in the form of `log/optional-commands.ts`. In RDB
 * an entry is an auxiliary field `holdfast-metadata` with the words of its SET.
 *
 * These three changes are all that a reader knows, for ever: what is new goes into kinds and versions.
 */
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import { Args } from '../../../shared/resp/args.ts'
import { controlBody, controlRecord, packWords, unpackWords } from '../../log/control-records.ts'

/** Its texts hold bytes, as Latin-1. */
export interface Entry {
  readonly kind: string
  readonly name: string
  readonly version: number
  readonly value: string
}

export type Change =
  | ({ readonly does: 'SET' } & Entry)
  | { readonly does: 'DEL'; readonly kind: string; readonly name: string }
  | { readonly does: 'CLEAR' }

export const METADATA_FIELD = 'holdfast-metadata'

/** The words of an error, for whatever has the name of metadata and is no change. */
export const MALFORMED = 'an entry of the metadata is malformed'

function wordsOf(change: Change): string[] {
  if (change.does === 'CLEAR') return [change.does]
  const { does, kind, name } = change
  return does === 'DEL' ? [does, kind, name] : [does, kind, name, String(change.version), change.value]
}

/** Null if the bytes are malformed. */
function changeIn(bytes: Uint8Array): Change | null {
  const words = unpackWords(bytes)
  if (words === null) return null
  if (words.argc === 1 && words.is(0, 'CLEAR')) return { does: 'CLEAR' }
  if (words.argc < 3) return null
  const [kind, name] = [words.text(1), words.text(2)]
  if (words.argc === 3 && words.is(0, 'DEL')) return { does: 'DEL', kind, name }
  if (words.argc !== 5 || !words.is(0, 'SET') || !(words.integer(3) >= 0)) return null
  return { does: 'SET', kind, name, version: words.integer(3), value: words.text(4) }
}

/** The request that carries a change in the log. */
export function requestOf(change: Change): Args {
  return Args.ofList(controlRecord('metadata', packWords(wordsOf(change))))
}

/** The change in a control record of the kind `metadata`; null if it is malformed. */
export function readRequest(args: Args): Change | null {
  return changeIn(controlBody(args, 'metadata'))
}

/** The value of an entry's auxiliary field. */
export function fieldOf(entry: Entry): string {
  return packWords(wordsOf({ does: 'SET', ...entry })).toString('latin1')
}

/** Null if the field is malformed. */
export function readField(value: string): Entry | null {
  const change = changeIn(latin1Bytes(value))
  return change?.does === 'SET' ? change : null
}
