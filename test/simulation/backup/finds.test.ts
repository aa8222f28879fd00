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
  [
    "a slot that has moved key by key is in the first moment of its source's history",
    'were moving',
    {
      seed: 9100092,
      setup: {
        shards: 3,
        servers: 9,
        nodeTimeoutMs: 500,
        directives: [
          'repl-timeout 4',
          'repl-ping-replica-period 1',
          'quorum-lease 500',
          'quorum-timeout 300',
          'shutdown-on-sigterm failover',
          'backup-to s3://bucket',
          'backup-snapshot-interval 1s',
        ],
      },
      shardMode: 'fsync',
      faults: [
        { atMs: 1250, kind: 'migration', ms: 5, dice: 7367 },
        { atMs: 1606, kind: 'struck migration', ms: 800, dice: 5606 },
        { atMs: 1633, kind: 'struck migration', ms: 300, dice: 1830 },
        { atMs: 1657, kind: 'struck migration', ms: 50, dice: 9911 },
        { atMs: 2240, kind: 'migration', ms: 800, dice: 4688 },
        { atMs: 2243, kind: 'moved keys', ms: 5, dice: 8129 },
        { atMs: 2340, kind: 'migration', ms: 50, dice: 8435 },
        { atMs: 3448, kind: 'migration', ms: 800, dice: 1608 },
        { atMs: 3524, kind: 'struck migration', ms: 1500, dice: 4942 },
      ],
      backups: { skewMs: 300, slowestMs: 200, outage: { atMs: 2622, ms: 0, kind: 'down' } },
    },
  ],
])
