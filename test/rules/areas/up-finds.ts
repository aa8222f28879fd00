/* The mends of what the runs in the form of `holdfast up` have found. */
import { rowsIn } from '../rows.ts'
import type { Rule } from '../rules.ts'

const mend = rowsIn('simulation/up/mends.test.ts')

export const rules: Rule[] = [
  mend(
    'a proxy waits for the successor of a primary that has started on damaged files',
    /the read: expected '-MASTERDOWN/,
    ['server/commands/connection/proxy-attach.ts', "authority.state === 'fenced'", 'false'],
  ),
  mend('a journal that cannot be read is written anew', /the events/, [
    'shared/journal/keeper/journal-file.ts',
    "read.code === 'EIO'",
    'false',
  ]),
  mend(
    "a proxy's subscriber outlasts a handover of whose end the sentinel hears first",
    /the closed connections: .*missed-messages/,
    ['server/engine/host.ts', 'isBySentinel && isHandingOver', 'false'],
    // As with a successor of release 0.5.0, which takes no mark of the history before.
    ['server/commands/replication/psync.ts', 'history.inheritedId = history.secondId', 'void 0'],
  ),
  mend('a server that gets no backup mark repairs its backup.state', /the damage/, [
    'server/backup/backups.ts',
    'this.parts.folderChoice.renew()',
    '',
  ]),
  mend('backup.state is saved when a full disk has room again', /the damage/, [
    'server/backup/identity.ts',
    '!this.file.isSaving',
    'false',
  ]),
  mend('a clock that is set back does not make the beginning of a history look damaged', /the damage/, [
    'cli/jobs/backups/shard-history.ts',
    'snapshotsWithin(orphan, firsts).length === 0',
    'true',
  ]),
  mend('an undone change does not return from a rewritten configuration', /the undone changes/, [
    'server/shared-config/shared-state.ts',
    'stored(entry) === null',
    'false',
  ]),
  mend('a primary that has lost its data takes no password out of the files', /the replica/, [
    'server/shared-config/shared-state.ts',
    'isSuccessor && ',
    '',
  ]),
  mend(
    'sentinels find a primary that has exchanged its address with a replica, and starts late',
    /the watched servers/,
    ['sentinel/core/deployment/roster.ts', '!isListed(server)', 'true'],
  ),
]
