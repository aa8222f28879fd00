/* The rules of a full sync that needs the memory of the old data (docs/internals/replication.md). */
import { rowsIn } from '../rows.ts'
import type { Rule } from '../rules.ts'

const rule = rowsIn('simulation/full-sync/former-data.test.ts')
const FORMER = 'server/replication/former-data.ts'
const GIVEN_UP = /has given up its data/

export const rules: Rule[] = [
  rule('A copy is given up only when its replacement is whole', GIVEN_UP, [
    'server/node/startup/reload.ts',
    'if (this.hasFiles)',
    'if (false)',
  ]),
  rule('Keys leave the memory only when the files have them', GIVEN_UP, [
    FORMER,
    'if (!this.wiring.saves.ownFiles.prepare())',
    'if (false)',
  ]),
  rule('The servers of a standby sync in turn', /two servers without/, [
    FORMER,
    'this.hasTurn() ?',
    'true ?',
  ]),
]
