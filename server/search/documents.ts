/** What FT.ADD, FT.GET and FT.MGET of RediSearch 1 mean today: writes and reads of plain hashes. */
import type { Args } from '../../shared/resp/args.ts'
import type { ReplyWriter } from '../../shared/resp/reply-writer.ts'
import { quoted, SearchError } from './error.ts'
import type { Index } from './index/index.ts'
import { Condition } from './schema/condition.ts'
import { DEFAULT_PLACES, fieldNamed, type Place } from './schema/definition.ts'
import { readLanguage } from './text/language.ts'
import { textsOf, Words } from './words.ts'

interface Addition {
  /** Names and values in turn. */
  readonly fields: string[]
  /** Whether the key is deleted first. */
  readonly replaces: boolean
  /** Those that the index needs in order to read the fields, with their values. */
  readonly options: ReadonlyMap<string, string>
}

/** Reads FT.ADD for a hash that `exists` or not. Null if its IF does not hold. @throws SearchError */
export function additionOf(index: Index, args: Args, exists: boolean): Addition | null {
  const { on, scoreField, languageField, payloadField } = index.definition
  if (on !== 'HASH') throw new SearchError('ERR FT.ADD needs an index of hashes')
  const score = args.double(3)
  if (Number.isNaN(score)) throw new SearchError('Could not parse document score')
  if (score < 0 || score > 1) throw new SearchError('Score must be between 0 and 1')
  const words = new Words(textsOf(args, 4))
  const flags = new Set<string>()
  const extras: string[] = []
  const options = new Map<string, string>()
  const pathOf = (place: Place | null, option: keyof typeof DEFAULT_PLACES): string =>
    place?.path ?? options.getOrInsert(option, DEFAULT_PLACES[option])
  let condition: string | null = null
  while (!words.take('FIELDS')) {
    if (words.done) throw new SearchError('No field list found')
    if (words.take('LANGUAGE')) extras.push(pathOf(languageField, 'LANGUAGE_FIELD'), readLanguage(words))
    else if (words.take('PAYLOAD')) extras.push(pathOf(payloadField, 'PAYLOAD_FIELD'), words.text())
    else if (words.take('IF')) condition = words.text()
    else if (/^(REPLACE|PARTIAL|NOCREATE)$/.test(words.peek())) flags.add(words.keyword())
    else throw new SearchError(`Unknown keyword ${quoted(words.text())} provided`)
  }
  const fields: string[] = []
  while (!words.done) fields.push(words.text())
  if (fields.length % 2 !== 0) throw new SearchError('Fields must be specified in FIELD VALUE pairs')
  if (score !== 1 || flags.has('PARTIAL')) fields.push(pathOf(scoreField, 'SCORE_FIELD'), args.text(3))
  if (exists && !flags.has('REPLACE')) throw new SearchError('Document already exists')
  if (!exists && flags.has('NOCREATE')) throw new SearchError('Document does not exist')
  if (exists && condition !== null && !holds(index, args.text(2), new Condition(condition, false)))
    return null
  return { fields: [...fields, ...extras], replaces: exists && !flags.has('PARTIAL'), options }
}

function holds({ definition, source }: Index, key: string, condition: Condition): boolean {
  const unknown = condition.properties.find(name => fieldNamed(definition, name) === undefined)
  if (unknown !== undefined) throw new SearchError(`Property not loaded nor in pipeline: ${quoted(unknown)}`)
  return source.openKey(key, definition) && source.meets(condition, key)
}

/** The names and values of a document; null for any other key. @throws SearchError */
export function documentAt(index: Index, key: string): string[] | null {
  const { definition, source, store } = index
  const isKnown = index.isBehind ? index.covers(key) : store.documents.find(key) >= 0
  return isKnown && source.open(key, definition) ? source.all().flat() : null
}

export function writeDocument(reply: ReplyWriter, document: readonly string[] | null): void {
  if (document === null) return reply.null()
  reply.array(document.length)
  for (const text of document) {
    if (text === '') reply.null()
    else reply.bulkText(text)
  }
}
