/* Plans with which the simulation has found a fault in the acceptance of a loss. */
import { keepFinds } from '../keep-finds.ts'

keepFinds([
  [
    'a new member whose file has lost its end may have the latest data',
    '10.0.1.5 QUORUM ACCEPT-LOSS',
    {
      seed: 1143444,
      setup: {
        servers: 4,
        sentinels: 3,
        downAfterMs: 400,
        failoverTimeoutMs: 1000,
        directives: ['appendonly yes', 'save 1 1', 'aof-use-rdb-preamble no'],
        lastNeverPromoted: false,
      },
      quorum: { mode: 'receipt', late: false, leaseMs: 200, timeoutMs: 600, priorities: [10, 0, 100, 100] },
      faults: [
        { atMs: 422, kind: 'promotion', ms: 500, dice: 9975 },
        { atMs: 565, kind: 'promotion', ms: 500, dice: 4340 },
        { atMs: 938, kind: 'scale up', ms: 500, dice: 9911 },
        { atMs: 999, kind: 'slow syncs', ms: 300, dice: 7582 },
        { atMs: 1099, kind: 'power loss', ms: 500, dice: 9957 },
      ],
      trial: 'the primary dies, and all disks are slow',
    },
  ],
])
