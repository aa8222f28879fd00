/* Plans with which a run with backups has failed. */
import { keepFinds } from '../keep-finds.ts'
import { backupPlanOf } from './backup-run.ts'

keepFinds([
  [
    'a write that arrives after the last read belongs in the backup',
    'LATE WRITES',
    {
      ...backupPlanOf(1210089),
      faults: [{ atMs: 2698, kind: 'packet loss', ms: 50, dice: 8888 }],
    },
  ],
])
