/* The requests with which a restore or an import defines an index on another server. */
import { expect, test } from 'vitest'
import { indexesIn } from '../../../cli/jobs/restore/indexes.ts'
import { storedForm } from '../../../server/search/stored.ts'

test.each([
  ['PREFIX 1 schema temporary 5 SCHEMA t TAG', 'IDLE_FROM QUERY '],
  // Redis and release 0.6.0 would refuse the option.
  ['SCHEMA temporary TAG', ''],
])('a restore of %s waits for a query only if the index is temporary', (definition, option) => {
  const value = storedForm([definition.split(' ')])
  const [index] = indexesIn([{ kind: 'index', name: 'i', version: 1, value }])
  expect(index!.requests[0]!.join(' ')).toBe(`FT.CREATE i ${option}${definition}`)
})
