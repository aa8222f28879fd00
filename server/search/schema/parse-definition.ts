/** Reads the arguments of FT.CREATE and FT.ALTER. */
import { SearchError } from '../error.ts'
import type { Parts } from '../stored.ts'
import { readLanguage, STOP_WORDS } from '../text/language.ts'
import { folded } from '../text/unicode.ts'
import { numberOf, Words } from '../words.ts'
import { Condition } from './condition.ts'
import { DEFAULT_PLACES, type Definition, type Field, type Place } from './definition.ts'
import { placeOf, readField } from './parse-field.ts'

const FIELDS_MAX = 1024
const PREFIXES_MAX = 1024
/** With more, Redis turns MAXTEXTFIELDS on by itself. */
const NARROW_TEXT_FIELDS = 32
const HINTS = ['NOFREQS', 'NOFIELDS', 'NOOFFSETS', 'NOHL', 'MAXTEXTFIELDS']
/** As in Redis, further ones are ordinary words. */
const STOP_WORDS_MAX = 1024
/** Redis passes over these too. */
const OBSOLETE = ['ASYNC', 'NOSCOREIDX']

/** @throws SearchError */
export function parseDefinition([created = [], ...added]: Parts): Definition {
  const first = new Words(created)
  const options = readOptions(first)
  const fields = new Map<string, Field>()
  for (const words of [first, ...added.map(part => new Words(part))]) {
    if (words.done) throw new SearchError('Fields arguments are missing')
    while (!words.done) {
      const field = readField(words, options.on, fields.size)
      if (fields.has(field.name)) throw new SearchError(`Duplicate field in schema - ${field.name}`)
      if (fields.size === FIELDS_MAX) throw new SearchError(`Schema is limited to ${FIELDS_MAX} fields`)
      fields.set(field.name, field)
    }
  }
  const all = [...fields.values()]
  const isWide = all.filter(({ type }) => type === 'TEXT').length > NARROW_TEXT_FIELDS
  const hints = isWide ? [...new Set([...options.hints, 'MAXTEXTFIELDS'])] : options.hints
  return { ...options, hints, fields: all, fieldsByName: fields }
}

/** The words to store for a client's FT.CREATE. The first IDLE_FROM holds, so its own goes before ours. */
export function asCreated(words: readonly string[]): readonly string[] {
  const reader = new Words(words)
  if (readOptions(reader).lifetime === null) return words
  let schema = words.length - 1
  for (; !reader.done; schema--) reader.text()
  return words.toSpliced(schema, 0, 'IDLE_FROM', 'CREATE')
}

/** Everything up to SCHEMA. */
function readOptions(words: Words): Omit<Definition, 'fields' | 'fieldsByName'> {
  let on: Definition['on'] = 'HASH'
  let prefixes: string[] = []
  let language = 'english'
  let score = 1
  let filter: Condition | null = null
  const paths = new Map<string, string>()
  let stopWords: Set<string> | null = null
  let skipsInitialScan = false
  // As in Redis, -1 means for ever.
  let idleSeconds = -1
  const idleFrom: string[] = []
  const hints = new Set<string>()
  while (!words.take('SCHEMA')) {
    if (words.done) throw new SearchError('No schema found')
    if (words.take('ON')) on = words.oneOf(['HASH', 'JSON'])
    else if (words.take('PREFIX')) prefixes = words.list()
    else if (words.take('LANGUAGE')) language = readLanguage(words)
    else if (words.take('SCORE')) score = readScore(words)
    else if (words.peek() in DEFAULT_PLACES) paths.set(words.keyword(), words.text())
    else if (words.take('FILTER')) filter = new Condition(words.text(), true)
    else if (words.take('STOPWORDS')) stopWords = new Set(words.list().slice(0, STOP_WORDS_MAX).map(folded))
    else if (words.take('SKIPINITIALSCAN')) skipsInitialScan = true
    else if (words.take('INDEXALL')) skipIndexAll(words)
    else if (HINTS.includes(words.peek())) hints.add(words.keyword())
    else if (OBSOLETE.includes(words.peek())) words.keyword()
    else if (words.take('TEMPORARY')) idleSeconds = words.count(-1)
    else if (words.take('IDLE_FROM')) idleFrom.push(words.oneOf(['CREATE', 'QUERY']))
    else throw words.unknown()
  }
  if (prefixes.length > PREFIXES_MAX) throw new SearchError(`An index is limited to ${PREFIXES_MAX} prefixes`)
  if (hints.has('NOOFFSETS')) hints.add('NOHL')
  const place = (option: keyof typeof DEFAULT_PLACES): Place | null => {
    const path = paths.get(option)
    return path !== undefined ? placeOf(path, on) : null
  }
  return {
    on,
    prefixes: prefixes.length === 0 ? [''] : prefixes,
    language,
    score,
    scoreField: place('SCORE_FIELD'),
    languageField: place('LANGUAGE_FIELD'),
    payloadField: place('PAYLOAD_FIELD'),
    filter,
    stopWords: stopWords ?? STOP_WORDS,
    hasOwnStopWords: stopWords !== null,
    skipsInitialScan,
    lifetime: idleSeconds < 0 ? null : { ms: 1000 * idleSeconds, isFromCreation: idleFrom[0] === 'CREATE' },
    hints: HINTS.filter(hint => hints.has(hint)),
  }
}

function readScore(words: Words): number {
  const score = numberOf(words.text())
  if (score >= 0 && score <= 1) return score
  throw new SearchError('Invalid score: it must be from 0 to 1')
}

/** Every index can list all its documents. */
function skipIndexAll(words: Words): void {
  if (!words.take('ENABLE') && !words.take('DISABLE'))
    throw new SearchError('Invalid argument for `INDEXALL`, use ENABLE/DISABLE')
}
