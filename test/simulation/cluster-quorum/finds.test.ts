/* Plans with which the simulation has found a fault. */
import { keepFinds } from '../keep-finds.ts'

keepFinds([
  [
    'keys that an accepted loss brings back to the source of a migration are not left there',
    'I have keys for 1 slots of other nodes',
    {
      seed: 40,
      setup: {
        shards: 3,
        servers: 9,
        nodeTimeoutMs: 3000,
        directives: [
          'repl-timeout 4',
          'repl-ping-replica-period 1',
          'quorum-lease 300',
          'quorum-timeout 300',
          'backup-to s3://bucket',
          'backup-snapshot-interval 1h',
        ],
      },
      shardMode: 'receipt',
      faults: [
        { atMs: 1250, kind: 'migration', ms: 2500, dice: 108 },
        { atMs: 1255, kind: 'migration', ms: 2500, dice: 7712 },
        { atMs: 2334, kind: 'migration', ms: 2500, dice: 2838 },
        { atMs: 2900, kind: 'migration', ms: 300, dice: 6527 },
        { atMs: 2906, kind: 'power loss', ms: 300, dice: 7452 },
        { atMs: 3354, kind: 'migration', ms: 5, dice: 9714 },
        { atMs: 3363, kind: 'struck migration', ms: 2500, dice: 7563 },
      ],
      backups: { skewMs: 300, slowestMs: 30, outage: { atMs: 1806, ms: 0, kind: 'down' } },
    },
  ],
  [
    'fix finds the latest data at a former primary that has not become a replica',
    '10.0.1.3 QUORUM ACCEPT-LOSS: OK',
    {
      seed: 2748,
      setup: {
        shards: 3,
        servers: 9,
        nodeTimeoutMs: 1000,
        directives: [
          'repl-timeout 4',
          'repl-ping-replica-period 1',
          'quorum-lease 300',
          'quorum-timeout 1000',
          'cluster-require-full-coverage no',
        ],
      },
      shardMode: 'receipt',
      faults: [
        { atMs: 50, kind: 'moved keys', ms: 5, dice: 8783 },
        { atMs: 68, kind: 'moved keys', ms: 5, dice: 9183 },
        { atMs: 189, kind: 'moved keys', ms: 800, dice: 6241 },
        { atMs: 194, kind: 'reset', ms: 800, dice: 6035 },
        { atMs: 204, kind: 'moved keys', ms: 1500, dice: 9063 },
        { atMs: 433, kind: 'moved keys', ms: 800, dice: 9607 },
        { atMs: 676, kind: 'reset', ms: 800, dice: 6024 },
        { atMs: 695, kind: 'power loss', ms: 2500, dice: 6267 },
        { atMs: 696, kind: 'power loss', ms: 50, dice: 7388 },
        { atMs: 936, kind: 'moved keys', ms: 800, dice: 6874 },
        { atMs: 1003, kind: 'power loss', ms: 800, dice: 1994 },
        { atMs: 1024, kind: 'reset', ms: 5, dice: 9496 },
        { atMs: 2055, kind: 'reset', ms: 800, dice: 5808 },
        { atMs: 2083, kind: 'power loss', ms: 2500, dice: 7242 },
        { atMs: 2093, kind: 'reset', ms: 300, dice: 4561 },
        { atMs: 2179, kind: 'moved keys', ms: 5, dice: 3431 },
      ],
    },
  ],
])
