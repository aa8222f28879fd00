/* Plans with which the simulation has found a fault, as `make sim` prints them. */
import { keepFinds } from './keep-finds.ts'

keepFinds([
  [
    'a primary at the address of a replica with priority 0 can be chosen',
    '+selected-slave slave 10.0.1.3',
    {
      seed: 585,
      setup: { servers: 3, sentinels: 3, downAfterMs: 2000, directives: [], lastNeverPromoted: true },
      faults: [
        { atMs: 143, kind: 'swapped addresses', ms: 5, dice: 1325 },
        { atMs: 3473, kind: 'swapped addresses', ms: 800, dice: 8173 },
      ],
    },
  ],
  [
    'a primary that has come back as a replica gets its role again if no replica has the data',
    '+reinstate-master',
    {
      seed: 331,
      setup: {
        servers: 2,
        sentinels: 3,
        downAfterMs: 1000,
        directives: ['appendonly yes'],
        lastNeverPromoted: false,
      },
      faults: [
        { atMs: 4846, kind: 'swapped addresses', ms: 300, dice: 3831 },
        { atMs: 5627, kind: 'empty disk', ms: 3000, dice: 7147 },
      ],
    },
  ],
  [
    'an append only file that ends in zeros after a loss of power is loaded',
    '10.0.1.1 !!! Truncating the AOF',
    {
      seed: 433,
      setup: {
        servers: 2,
        sentinels: 3,
        downAfterMs: 1000,
        directives: ['appendonly yes'],
        lastNeverPromoted: false,
      },
      faults: [
        { atMs: 952, kind: 'failing fsync', ms: 3000, dice: 6085 },
        { atMs: 4064, kind: 'power loss', ms: 5, dice: 9977 },
      ],
    },
  ],
  [
    'a write is not confirmed when the file was cut after a failed sync and that cut failed too',
    'Fail to fsync',
    {
      seed: 1395,
      setup: {
        servers: 2,
        sentinels: 3,
        downAfterMs: 1000,
        directives: ['appendonly yes', 'appendfsync always'],
        lastNeverPromoted: false,
      },
      faults: [
        { atMs: 319, kind: 'failing fsync', ms: 800, dice: 7675 },
        { atMs: 1341, kind: 'SIGTERM', ms: 1500, dice: 731 },
      ],
    },
  ],
  [
    'a failed sync is repeated with appendfsync no, so that the error ends',
    'AOF write error looks solved',
    {
      seed: 1404,
      setup: {
        servers: 3,
        sentinels: 3,
        downAfterMs: 1000,
        directives: ['appendonly yes', 'appendfsync no', 'save ""'],
        lastNeverPromoted: false,
      },
      faults: [
        { atMs: 2705, kind: 'failing fsync', ms: 3000, dice: 7668 },
        { atMs: 2780, kind: 'SIGTERM', ms: 50, dice: 4577 },
      ],
    },
  ],
  [
    'a replica reconnects although its wall clock was set back',
    'stops following until it can',
    {
      seed: 1196,
      setup: {
        servers: 2,
        sentinels: 3,
        downAfterMs: 1000,
        directives: ['appendonly yes'],
        lastNeverPromoted: false,
      },
      faults: [
        { atMs: 13, kind: 'full disk', ms: 800, dice: 839 },
        { atMs: 102, kind: 'clock jump', ms: 800, dice: 473 },
      ],
    },
  ],
  [
    'shutdowns with a handover go on when disks are slow',
    '10.0.1.1 Calling fsync() on the AOF file',
    {
      seed: 1095,
      setup: {
        servers: 2,
        sentinels: 3,
        downAfterMs: 1000,
        directives: [
          'appendonly yes',
          'appendfsync always',
          'save ""',
          'auto-aof-rewrite-min-size 2kb',
          'shutdown-on-sigterm failover',
        ],
        lastNeverPromoted: false,
      },
      faults: [
        { atMs: 2366, kind: 'SIGTERM', ms: 800, dice: 1054 },
        { atMs: 2373, kind: 'SIGTERM', ms: 5, dice: 5212 },
        { atMs: 2479, kind: 'slow disk', ms: 3000, dice: 1098 },
        { atMs: 5141, kind: 'slow disk', ms: 3000, dice: 3621 },
        { atMs: 5171, kind: 'SIGTERM', ms: 50, dice: 1926 },
        { atMs: 5832, kind: 'slow disk', ms: 3000, dice: 9571 },
      ],
    },
  ],
  [
    'what is being cut off after a failed sync is not confirmed when appendfsync changes',
    'Fail to fsync',
    {
      seed: 3374,
      setup: {
        servers: 4,
        sentinels: 3,
        downAfterMs: 1000,
        directives: ['appendonly yes', 'appendfsync always', 'save ""'],
        lastNeverPromoted: false,
      },
      faults: [
        { atMs: 293, kind: 'failing fsync', ms: 5, dice: 8809 },
        { atMs: 301, kind: 'config change', ms: 800, dice: 3220 },
        { atMs: 1110, kind: 'kill', ms: 3000, dice: 3294 },
      ],
    },
  ],
  [
    'a replica that is back from a loss of power does not count twice in WAITAOF',
    '10.0.1.3 Connection with replica 10.0.1.1:6379 lost',
    {
      seed: 5343,
      setup: {
        servers: 3,
        sentinels: 5,
        downAfterMs: 2000,
        directives: ['appendonly yes', 'appendfsync always', 'save ""', 'min-replicas-to-write 1'],
        lastNeverPromoted: false,
      },
      faults: [
        { atMs: 45, kind: 'kill', ms: 3000, dice: 3541 },
        { atMs: 87, kind: 'empty disk', ms: 800, dice: 5246 },
        { atMs: 905, kind: 'kill', ms: 800, dice: 5056 },
        { atMs: 2190, kind: 'power loss', ms: 50, dice: 2124 },
      ],
    },
  ],
  [
    'nor does it in a WAIT that ends before its old connection is found dead',
    '10.0.1.1 Connection with replica 10.0.1.2:6379 lost',
    {
      seed: 14197,
      setup: {
        servers: 3,
        sentinels: 3,
        downAfterMs: 1000,
        directives: ['save ""', 'min-replicas-to-write 1'],
        lastNeverPromoted: false,
      },
      faults: [
        { atMs: 1185, kind: 'power loss', ms: 3000, dice: 4407 },
        { atMs: 1209, kind: 'power loss', ms: 3000, dice: 695 },
        { atMs: 1213, kind: 'power loss', ms: 800, dice: 2728 },
        { atMs: 2372, kind: 'power loss', ms: 3000, dice: 3814 },
        { atMs: 2374, kind: 'power loss', ms: 1500, dice: 8102 },
        { atMs: 3017, kind: 'power loss', ms: 5, dice: 6537 },
        { atMs: 4802, kind: 'power loss', ms: 5, dice: 9362 },
      ],
    },
  ],
  [
    'a loss of power soon after a failed sync leaves no hole in the append only file',
    'Fail to fsync',
    {
      seed: 22064,
      setup: {
        servers: 4,
        sentinels: 3,
        downAfterMs: 2000,
        directives: [
          'appendonly yes',
          'appendfsync everysec',
          'save ""',
          'aof-use-rdb-preamble no',
          'aof-timestamp-enabled yes',
          'repl-diskless-load swapdb',
          'repl-ping-replica-period 1',
        ],
        lastNeverPromoted: false,
      },
      faults: [
        { atMs: 2, kind: 'failover', ms: 50, dice: 6563 },
        { atMs: 4, kind: 'power loss', ms: 3000, dice: 9101 },
        { atMs: 2276, kind: 'failing fsync', ms: 300, dice: 1082 },
        { atMs: 3409, kind: 'power loss', ms: 3000, dice: 7209 },
        { atMs: 4987, kind: 'failing fsync', ms: 3000, dice: 3548 },
      ],
    },
  ],
  [
    'a short write that is cut off while syncs fail is written again from its beginning',
    'Short write while writing',
    {
      seed: 29454,
      setup: {
        servers: 2,
        sentinels: 3,
        downAfterMs: 1000,
        directives: [
          'appendonly yes',
          'appendfsync always',
          'save ""',
          'repl-timeout 11',
          'shutdown-on-sigterm failover',
        ],
        lastNeverPromoted: false,
      },
      faults: [
        { atMs: 1910, kind: 'failing fsync', ms: 300, dice: 1679 },
        { atMs: 1915, kind: 'full disk', ms: 50, dice: 5356 },
        { atMs: 5428, kind: 'kill', ms: 5, dice: 9147 },
      ],
    },
  ],
  [
    'a failed save is repeated also without changes, so that the server answers PING again',
    'Background saving error',
    {
      seed: 17694,
      setup: {
        servers: 3,
        sentinels: 5,
        downAfterMs: 1000,
        directives: ['appendonly no', 'save 2 1', 'aof-use-rdb-preamble no'],
        lastNeverPromoted: false,
      },
      faults: [
        { atMs: 298, kind: 'swapped addresses', ms: 5, dice: 3663 },
        { atMs: 1759, kind: 'swapped addresses', ms: 3000, dice: 8504 },
        { atMs: 5123, kind: 'full disk', ms: 300, dice: 2279 },
        { atMs: 5148, kind: 'save', ms: 5, dice: 6987 },
      ],
    },
  ],
  [
    'a promotion is not repeated to another process at the address of the chosen replica',
    '-failover-abort-slave-timeout',
    {
      seed: 22772,
      setup: {
        servers: 3,
        sentinels: 5,
        downAfterMs: 1000,
        directives: ['appendonly yes', 'appendfsync always', 'save 2 1', 'auto-aof-rewrite-min-size 2kb'],
        lastNeverPromoted: true,
      },
      faults: [
        { atMs: 62, kind: 'SIGTERM', ms: 50, dice: 5042 },
        { atMs: 143, kind: 'swapped addresses', ms: 50, dice: 9167 },
        { atMs: 1054, kind: 'SIGTERM', ms: 5, dice: 7786 },
        { atMs: 1058, kind: 'swapped addresses', ms: 300, dice: 1296 },
        { atMs: 1063, kind: 'swapped addresses', ms: 50, dice: 648 },
      ],
    },
  ],
  [
    'a replica whose clock has jumped ahead can be promoted',
    'MASTER timeout',
    {
      seed: 20452,
      setup: {
        servers: 3,
        sentinels: 3,
        downAfterMs: 1000,
        directives: [
          'appendonly yes',
          'appendfsync everysec',
          'save 2 1',
          'repl-timeout 11',
          'shutdown-on-sigterm failover',
        ],
        lastNeverPromoted: true,
      },
      faults: [
        { atMs: 142, kind: 'empty disk', ms: 300, dice: 1756 },
        { atMs: 4118, kind: 'power loss', ms: 300, dice: 1035 },
        { atMs: 4126, kind: 'empty disk', ms: 50, dice: 3990 },
        { atMs: 4135, kind: 'clock jump', ms: 300, dice: 9364 },
        { atMs: 4736, kind: 'clock jump', ms: 1500, dice: 2552 },
      ],
    },
  ],
  [
    'a replica that has missed two handovers does not take its primary for one that has lost data',
    'does not hand over',
    {
      seed: 29134,
      setup: {
        servers: 3,
        sentinels: 3,
        downAfterMs: 1000,
        directives: ['appendonly yes', 'appendfsync everysec', 'save 2 1'],
        lastNeverPromoted: false,
      },
      faults: [
        { atMs: 731, kind: 'config change', ms: 3000, dice: 8066 },
        { atMs: 753, kind: 'failover', ms: 300, dice: 6461 },
        { atMs: 797, kind: 'failover', ms: 800, dice: 3458 },
        { atMs: 829, kind: 'failover', ms: 300, dice: 5493 },
      ],
    },
  ],
  [
    'a shutdown that waits for the first base ends the delay after failed rewrites',
    'AOF rewrite terminated with error',
    {
      seed: 33218,
      setup: {
        servers: 3,
        sentinels: 3,
        downAfterMs: 2000,
        directives: [
          'appendonly yes',
          'appendfsync no',
          'save ""',
          'aof-use-rdb-preamble no',
          'shutdown-on-sigterm failover',
        ],
        lastNeverPromoted: false,
      },
      faults: [
        { atMs: 123, kind: 'SIGTERM', ms: 50, dice: 7107 },
        { atMs: 179, kind: 'full sync', ms: 800, dice: 6266 },
        { atMs: 456, kind: 'full sync', ms: 3000, dice: 822 },
        { atMs: 465, kind: 'SIGTERM', ms: 800, dice: 3386 },
        { atMs: 531, kind: 'failing fsync', ms: 1500, dice: 4817 },
        { atMs: 532, kind: 'full sync', ms: 5, dice: 2164 },
        { atMs: 1165, kind: 'full sync', ms: 5, dice: 870 },
        { atMs: 1180, kind: 'full sync', ms: 800, dice: 2303 },
        { atMs: 1441, kind: 'full sync', ms: 800, dice: 3168 },
        { atMs: 2969, kind: 'SIGTERM', ms: 300, dice: 5853 },
        { atMs: 3151, kind: 'full sync', ms: 3000, dice: 9360 },
        { atMs: 4547, kind: 'SIGTERM', ms: 3000, dice: 902 },
        { atMs: 4563, kind: 'SIGTERM', ms: 300, dice: 2766 },
        { atMs: 5061, kind: 'full sync', ms: 5, dice: 5903 },
      ],
    },
  ],
])
