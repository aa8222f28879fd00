/* Plans with which the simulation has found a fault, as `make sim` prints them. */
import { keepFinds } from '../keep-finds.ts'

keepFinds([
  [
    'a member with appendfsync always confirms nothing that a failed sync cuts off again',
    'Fail to fsync',
    {
      seed: 11325,
      setup: {
        servers: 3,
        sentinels: 3,
        downAfterMs: 200,
        failoverTimeoutMs: 1000,
        directives: ['appendonly yes', 'appendfsync always', 'save ""', 'repl-ping-replica-period 1'],
        lastNeverPromoted: false,
      },
      quorum: { mode: 'receipt', late: false, leaseMs: 300, timeoutMs: 200, priorities: [100, 10, 10] },
      faults: [
        { atMs: 100, kind: 'short reign', ms: 50, dice: 2883 },
        { atMs: 104, kind: 'failing fsync', ms: 50, dice: 4497 },
        { atMs: 594, kind: 'empty disk', ms: 900, dice: 7444 },
        { atMs: 734, kind: 'failing fsync', ms: 200, dice: 1954 },
        { atMs: 814, kind: 'short reign', ms: 50, dice: 6706 },
        { atMs: 853, kind: 'empty disk', ms: 900, dice: 3583 },
        { atMs: 1026, kind: 'short reign', ms: 900, dice: 5999 },
        { atMs: 1050, kind: 'kill', ms: 50, dice: 2412 },
      ],
    },
  ],
  [
    'a failed sync is repeated with appendfsync always, although there is nothing to write',
    'Fail to fsync',
    {
      seed: 11844,
      setup: {
        servers: 5,
        sentinels: 3,
        downAfterMs: 400,
        failoverTimeoutMs: 1000,
        directives: [
          'appendonly yes',
          'appendfsync always',
          'save ""',
          'auto-aof-rewrite-min-size 1kb',
          'shutdown-on-sigterm failover',
        ],
        lastNeverPromoted: false,
      },
      quorum: {
        mode: 'fsync',
        late: false,
        leaseMs: 500,
        timeoutMs: 600,
        priorities: [100, 100, 100, 10, 10],
      },
      faults: [
        { atMs: 29, kind: 'kill', ms: 200, dice: 8065 },
        { atMs: 36, kind: 'kill', ms: 200, dice: 7625 },
        { atMs: 37, kind: 'kill', ms: 50, dice: 6043 },
        { atMs: 43, kind: 'kill', ms: 5, dice: 6532 },
        { atMs: 549, kind: 'failing fsync', ms: 200, dice: 378 },
        { atMs: 559, kind: 'kill', ms: 900, dice: 402 },
        { atMs: 560, kind: 'kill', ms: 900, dice: 7929 },
        { atMs: 854, kind: 'scale down', ms: 200, dice: 4297 },
        { atMs: 1239, kind: 'kill', ms: 200, dice: 7830 },
        { atMs: 1436, kind: 'failing fsync', ms: 50, dice: 8458 },
        { atMs: 1480, kind: 'scale down', ms: 50, dice: 5462 },
      ],
    },
  ],
])
