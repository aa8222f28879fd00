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
])
