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
  [
    'fsync that no primary has taken promises nothing in a power loss',
    'QUORUM ACCEPT-LOSS: +OK',
    {
      seed: 1160142,
      setup: {
        servers: 3,
        sentinels: 3,
        downAfterMs: 200,
        failoverTimeoutMs: 1000,
        directives: ['appendonly yes', 'appendfsync no', 'save ""', 'auto-aof-rewrite-min-size 1kb'],
        lastNeverPromoted: false,
      },
      quorum: { mode: 'fsync', late: false, leaseMs: 200, timeoutMs: 600, priorities: [100, 100, 0] },
      faults: [
        { atMs: 59, kind: 'other mode', ms: 50, dice: 6427 },
        { atMs: 61, kind: 'promotion', ms: 200, dice: 8564 },
        { atMs: 125, kind: 'power loss', ms: 900, dice: 6718 },
        { atMs: 130, kind: 'power loss', ms: 5, dice: 9630 },
        { atMs: 130, kind: 'power loss', ms: 900, dice: 7967 },
        { atMs: 477, kind: 'other mode', ms: 50, dice: 6501 },
        { atMs: 1071, kind: 'power loss', ms: 5, dice: 5234 },
        { atMs: 1081, kind: 'power loss', ms: 200, dice: 8007 },
        { atMs: 1111, kind: 'promotion', ms: 200, dice: 2120 },
        { atMs: 1120, kind: 'failing fsync', ms: 5, dice: 9822 },
        { atMs: 1125, kind: 'promotion', ms: 50, dice: 5299 },
        { atMs: 1127, kind: 'power loss', ms: 200, dice: 396 },
        { atMs: 1172, kind: 'power loss', ms: 900, dice: 7349 },
        { atMs: 1179, kind: 'CLIENT QUORUM', ms: 50, dice: 6676 },
        { atMs: 1180, kind: 'promotion', ms: 5, dice: 7219 },
      ],
    },
  ],
])
