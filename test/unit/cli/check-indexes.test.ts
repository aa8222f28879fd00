/* What `holdfast check` makes of the FT.INFO of a running Redis. */
import { expect, test } from 'vitest'
import { Findings } from '../../../cli/jobs/check/findings.ts'
import { checkIndex, definitionIn } from '../../../cli/jobs/check/indexes.ts'

const VECTOR = 'VECTOR data_type FLOAT32 dim 4 distance_metric L2 algorithm'

test.each([
  ['default_score 1', 'TEXT WEIGHT 1 SORTABLE', null],
  ['default_language german', `${VECTOR} HNSW`, null],
  ['default_score 1', 'VECTOR', null],
  ['filter nosuch(@age)', 'TAG SEPARATOR ,', "Unknown function name 'nosuch'."],
  ['default_score 1', `${VECTOR} IVF`, 'Bad arguments for VECTOR: `IVF` is none of FLAT, HNSW, SVS-VAMANA.'],
])('%s, %s', (option, field, why) => {
  const definition = ['key_type', 'HASH', 'prefixes', ['a:'], ...option.split(' ')]
  const attributes = [`identifier type attribute b type ${field}`.split(' ')]
  const findings = new Findings()
  checkIndex('i', definitionIn(['index_definition', definition, 'attributes', attributes]), 'there', findings)
  expect(findings.all.map(({ message }) => message)).toEqual(
    why ? [`Holdfast cannot build the index i: ${why}`] : [],
  )
})
