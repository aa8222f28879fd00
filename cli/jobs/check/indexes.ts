/** Checks the definitions of search indexes, with the server's own reader of FT.CREATE. */
import { SearchError } from '../../../server/search/error.ts'
import { parseDefinition } from '../../../server/search/schema/parse-definition.ts'
import { partsOf, storedForm } from '../../../server/search/stored.ts'
import { readable } from '../../../shared/bytes/text.ts'
import { listIn, pairsIn, type Value } from '../../core/connect/values.ts'
import { sentence } from '../../core/errors/failure.ts'
import type { Findings } from './findings.ts'

/** The entries of FT.INFO's `index_definition` that stand for an option of FT.CREATE. */
const OPTIONS = {
  key_type: 'ON',
  filter: 'FILTER',
  default_language: 'LANGUAGE',
  language_field: 'LANGUAGE_FIELD',
  payload_field: 'PAYLOAD_FIELD',
}

/** A sentence, or null if Holdfast can build it. `stored` is as in the metadata. */
export function whyNotIndex(name: string, stored: string): string | null {
  try {
    parseDefinition(partsOf(stored))
    return null
  } catch (error) {
    if (!(error instanceof SearchError)) throw error
    return readable(
      sentence(`Holdfast cannot build the index ${name}: ${error.message.replace(/^ERR /, '')}`),
    )
  }
}

export function checkIndex(name: string, stored: string, place: string, findings: Findings): void {
  const why = whyNotIndex(name, stored)
  if (why !== null) findings.add('blocker', 'module', place, why)
}

function wordsOfField(attribute: Value): string[] {
  const text = (name: string): string => String(pairsIn(attribute)[name])
  const words = [text('identifier'), 'AS', text('attribute'), text('type')]
  if (text('type') !== 'VECTOR') return words
  // Before RediSearch 2.8 the reply does not describe vectors.
  if (pairsIn(attribute).algorithm === undefined) return words.with(3, 'TAG')
  const sizes = ['TYPE', text('data_type'), 'DIM', text('dim'), 'DISTANCE_METRIC', text('distance_metric')]
  return [...words, text('algorithm'), String(sizes.length), ...sizes]
}

/** What may be refused of an index that FT.INFO describes in RESP2, in the stored form. */
export function definitionIn(info: Value): string {
  const { attributes, index_definition } = pairsIn(info)
  const options = Object.entries(OPTIONS).flatMap(([name, option]) => {
    const value = pairsIn(index_definition)[name]
    return value === undefined ? [] : [option, String(value)]
  })
  return storedForm([[...options, 'SCHEMA', ...listIn<Value>(attributes).flatMap(wordsOfField)]])
}
