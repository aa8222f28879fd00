/* The mends of the finds in test/simulation/damage. */
import { rowsIn } from '../rows.ts'
import type { Rule } from '../rules.ts'

const ofAsync = rowsIn('simulation/mends.test.ts')
const ofSet = rowsIn('simulation/quorum/mends.test.ts')

export const rules: Rule[] = [
  ofAsync(
    'an asynchronous primary whose checksum file is damaged too waits for its replicas',
    /the exit code: expected 1/,
    [
      'server/node/startup/damaged-start.ts',
      "mayHaveCopies || hasOtherCopies(context) || typeof context.persistence.aof.files.sumFile.found === 'string'",
      'hasOtherCopies(context)',
    ],
  ),
  ofSet(
    'a member that has joined anew and is damaged again leaves the others a majority',
    /a write with two of three servers/,
    ['server/quorum/core/reconfiguration.ts', 'members.length % 2 === 1', 'false'],
  ),
]
