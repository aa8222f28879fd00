/* The mends of the finds in backups and restores. */
import { rowsIn } from '../rows.ts'
import type { Rule } from '../rules.ts'

const ofCluster = rowsIn('simulation/backup/cluster.test.ts')
const ofFences = rowsIn('simulation/backup/fenced.test.ts')
const ofRetention = rowsIn('simulation/backup/retention.test.ts')

export const rules: Rule[] = [
  ofCluster(
    "a slot that has moved key by key is in the first moment of its source's history",
    /No shard has a backup of the slots 3300/,
    ['cli/jobs/backups/rebuild.ts', 'if (merge.unseen.length > 0)', 'if (false)'],
  ),
  ofCluster(
    "a slot that has moved in part is in the first moment of its source's history",
    /the keys: expected \[ 1,/,
    ['cli/jobs/backups/rebuild.ts', 'if (beginningMs <= merge.horizonMs)', 'if (merge.missing.length === 0)'],
  ),
  ofRetention(
    'a restart of all is no gap if the new primary has first copied a mark from before it',
    /to deeply equal \[ '0', '0', '0' \]/,
    ['server/backup/marker.ts', 'if (!isMarkOutdated ||', 'if (true ||'],
  ),
  ofFences(
    'a restarted site adds nothing to its backups until it knows that it is still active',
    /the objects/,
    ['server/backup/marker.ts', "authority.may('mark')", "(authority.may('append-note') && authority.leads)"],
  ),
  ofFences('a primary stops archiving when it learns that it was removed', /it archives/, [
    'server/backup/backups.ts',
    "!server.authority.may('archive')",
    'false',
  ]),
]
