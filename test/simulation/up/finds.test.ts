/* Plans in the form of `holdfast up` that have found a fault. */
import { keepFinds } from '../keep-finds.ts'

keepFinds([
  [
    'a proxy waits for the successor of a primary that has started on damaged files',
    'This server serves no data',
    {
      backups: { skewMs: 0, slowestMs: 30, outage: { atMs: 2562, ms: 0, kind: 'down' }, moments: 1 },
      proxies: 'one',
      seed: 20000003,
      setup: {
        servers: 3,
        sentinels: 3,
        downAfterMs: 400,
        failoverTimeoutMs: 1000,
        directives: [
          'appendfsync everysec',
          'repl-backlog-size 1',
          'scrub-interval 1',
          'auto-aof-rewrite-min-size 1kb',
          'repl-ping-replica-period 1',
        ],
        lastNeverPromoted: false,
      },
      damage: { mode: 'no', extent: 'one', victim: 0 },
      faults: [
        { atMs: 20, kind: 'save', ms: 900, dice: 9771 },
        { atMs: 65, kind: 'damage before its promotion', ms: 500, dice: 6483, harm: 'lost-tail' },
        { atMs: 65, kind: 'crash', ms: 900, dice: 6059 },
        { atMs: 767, kind: 'damage to one of two copies', ms: 200, dice: 3658, harm: 'failing-reads' },
        { atMs: 826, kind: 'crash', ms: 200, dice: 5761 },
        { atMs: 1419, kind: 'failover', ms: 200, dice: 3743 },
      ],
      up: true,
    },
  ],
  [
    "a proxy's subscriber outlasts a handover of whose end the sentinel hears first",
    'planned handover',
    {
      backups: { skewMs: 0, slowestMs: 30, outage: { atMs: 1712, ms: 0, kind: 'down' }, moments: 1 },
      proxies: 'one',
      seed: 20000061,
      setup: {
        servers: 3,
        sentinels: 3,
        downAfterMs: 1000,
        directives: [
          'appendonly yes',
          'appendfsync always',
          'save 2 1',
          'aof-timestamp-enabled yes',
          'repl-timeout 11',
        ],
        lastNeverPromoted: false,
      },
      faults: [
        { atMs: 251, kind: 'config change', ms: 300, dice: 6662 },
        { atMs: 1503, kind: 'proxy crash', ms: 50, dice: 2305 },
        { atMs: 1537, kind: 'failover', ms: 3000, dice: 9191 },
        { atMs: 1543, kind: 'config change', ms: 5, dice: 1649 },
        { atMs: 1719, kind: 'config change', ms: 800, dice: 5486 },
        { atMs: 1739, kind: 'failover', ms: 3000, dice: 4986 },
        { atMs: 1992, kind: 'config change', ms: 50, dice: 9752 },
        { atMs: 2041, kind: 'failover', ms: 1500, dice: 9190 },
        { atMs: 3767, kind: 'config change', ms: 50, dice: 2711 },
        { atMs: 3788, kind: 'config change', ms: 3000, dice: 360 },
        { atMs: 3792, kind: 'config change', ms: 800, dice: 9174 },
        { atMs: 3830, kind: 'config change', ms: 50, dice: 8728 },
        { atMs: 3852, kind: 'config change', ms: 300, dice: 784 },
        { atMs: 5050, kind: 'failover', ms: 800, dice: 3886 },
      ],
      documents: 'quick',
      up: true,
    },
  ],
])
