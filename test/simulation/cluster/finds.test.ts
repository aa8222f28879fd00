/* Plans with which the simulation has found a fault, as `make sim` prints them. */
import { keepFinds } from '../keep-finds.ts'

keepFinds([
  [
    'a source dials the target again when another node has its address',
    'goes on',
    {
      cluster: true,
      seed: 3775,
      setup: {
        shards: 3,
        servers: 5,
        nodeTimeoutMs: 1000,
        hasNames: false,
        directives: [
          'save 1 1',
          'cluster-replica-validity-factor 0',
          'cluster-require-full-coverage no',
          'cluster-secret 0123456789abcdef',
        ],
      },
      faults: [
        { atMs: 0, kind: 'struck migration', ms: 50, dice: 8378 },
        { atMs: 4, kind: 'migration', ms: 900, dice: 9515 },
        { atMs: 14, kind: 'delay', ms: 5, dice: 9072 },
        { atMs: 14, kind: 'swapped addresses', ms: 5, dice: 1832 },
        { atMs: 14, kind: 'delay', ms: 50, dice: 757 },
        { atMs: 14, kind: 'migration with a failover', ms: 50, dice: 5683 },
        { atMs: 348, kind: 'struck migration', ms: 5, dice: 876 },
        { atMs: 1172, kind: 'swapped addresses', ms: 900, dice: 9637 },
        { atMs: 1202, kind: 'reset', ms: 300, dice: 6816 },
        { atMs: 1461, kind: 'migration with a failover', ms: 300, dice: 6635 },
        { atMs: 1723, kind: 'swapped addresses', ms: 900, dice: 1217 },
      ],
    },
  ],
  [
    'an old marker is given up although one of its slots has come back',
    'goes on',
    {
      cluster: true,
      seed: 3115,
      setup: {
        shards: 2,
        servers: 5,
        spares: 2,
        nodeTimeoutMs: 600,
        hasNames: true,
        directives: ['save 1 1', 'shutdown-on-sigterm failover'],
      },
      faults: [
        { atMs: 0, kind: 'migration', ms: 900, dice: 1184 },
        { atMs: 5, kind: 'struck migration', ms: 5, dice: 7164 },
        { atMs: 9, kind: 'moved keys', ms: 5, dice: 341 },
        { atMs: 1203, kind: 'full disk', ms: 50, dice: 9930 },
        { atMs: 1208, kind: 'full disk', ms: 50, dice: 4618 },
        { atMs: 1233, kind: 'migration', ms: 50, dice: 6355 },
        { atMs: 1237, kind: 'full disk', ms: 5, dice: 8363 },
        { atMs: 1264, kind: 'new addresses', ms: 300, dice: 5360 },
        { atMs: 1267, kind: 'new addresses', ms: 300, dice: 3266 },
        { atMs: 1270, kind: 'full disk', ms: 5, dice: 2946 },
      ],
    },
  ],
  [
    'a handover does not end while nodes.conf cannot be saved',
    'Could not save the cluster config file',
    {
      cluster: true,
      seed: 3039,
      setup: {
        shards: 4,
        servers: 6,
        nodeTimeoutMs: 1000,
        hasNames: false,
        directives: ['save ""', 'cluster-require-full-coverage no', 'cluster-secret 0123456789abcdef'],
      },
      faults: [
        { atMs: 0, kind: 'struck migration', ms: 300, dice: 9538 },
        { atMs: 5, kind: 'config change', ms: 900, dice: 5377 },
        { atMs: 9, kind: 'failing fsync', ms: 300, dice: 1182 },
        { atMs: 802, kind: 'failing fsync', ms: 50, dice: 4169 },
        { atMs: 988, kind: 'failing fsync', ms: 1800, dice: 2774 },
        { atMs: 989, kind: 'failing fsync', ms: 1800, dice: 3147 },
        { atMs: 996, kind: 'struck migration', ms: 50, dice: 2141 },
      ],
    },
  ],
  [
    'a target leaves the slots to a successor of the source that offers others',
    'goes on',
    {
      cluster: true,
      seed: 1888,
      setup: { shards: 3, servers: 6, nodeTimeoutMs: 2000, hasNames: true, directives: ['save ""'] },
      faults: [
        { atMs: 0, kind: 'migration', ms: 900, dice: 9668 },
        { atMs: 3, kind: 'forced failover', ms: 900, dice: 757 },
        { atMs: 6, kind: 'lost data', ms: 50, dice: 6462 },
        { atMs: 6, kind: 'forced failover', ms: 50, dice: 977 },
        { atMs: 1135, kind: 'struck migration', ms: 900, dice: 4506 },
        { atMs: 1591, kind: 'struck migration', ms: 5, dice: 2190 },
        { atMs: 1592, kind: 'forced failover', ms: 50, dice: 7322 },
      ],
    },
  ],
  [
    'a replaced target does not claim the slots back from its successor',
    'goes on',
    {
      cluster: true,
      seed: 999,
      setup: { shards: 4, servers: 6, nodeTimeoutMs: 600, hasNames: false, directives: [] },
      faults: [
        { atMs: 0, kind: 'moved keys', ms: 300, dice: 9970 },
        { atMs: 0, kind: 'struck migration', ms: 50, dice: 2382 },
        { atMs: 2, kind: 'migration with a failover', ms: 900, dice: 8454 },
        { atMs: 6, kind: 'migration', ms: 5, dice: 6562 },
      ],
    },
  ],
  [
    'a source believes the primary of the target that has kept the slots',
    'goes on',
    {
      cluster: true,
      seed: 2609,
      setup: { shards: 3, servers: 5, nodeTimeoutMs: 600, hasNames: false, directives: [] },
      faults: [
        { atMs: 1, kind: 'migration with a failover', ms: 900, dice: 9035 },
        { atMs: 996, kind: 'struck migration', ms: 5, dice: 9755 },
        { atMs: 1006, kind: 'moved keys', ms: 300, dice: 9550 },
      ],
    },
  ],
  [
    'a forced failover waits for the data of the shard that the replica has just joined',
    'not got the data',
    {
      cluster: true,
      seed: 904,
      setup: {
        shards: 4,
        servers: 6,
        nodeTimeoutMs: 2000,
        hasNames: false,
        directives: ['save 1 1', 'cluster-fast-failover no'],
      },
      faults: [
        { atMs: 0, kind: 'struck migration', ms: 1800, dice: 3314 },
        { atMs: 45, kind: 'forced failover', ms: 300, dice: 8454 },
        { atMs: 51, kind: 'forced failover', ms: 50, dice: 9121 },
        { atMs: 456, kind: 'forced failover', ms: 1800, dice: 3852 },
        { atMs: 1955, kind: 'forced failover', ms: 1800, dice: 3503 },
        { atMs: 1969, kind: 'struck migration', ms: 50, dice: 4485 },
      ],
    },
  ],
  [
    'a primary that has restarted does not serve a slot that another claims in its epoch',
    'goes on',
    {
      cluster: true,
      seed: 3433,
      setup: { shards: 3, servers: 4, nodeTimeoutMs: 1000, hasNames: true, directives: [] },
      faults: [
        { atMs: 0, kind: 'struck migration', ms: 1800, dice: 3119 },
        { atMs: 1, kind: 'struck migration', ms: 1800, dice: 1763 },
        { atMs: 406, kind: 'new addresses', ms: 50, dice: 839 },
      ],
    },
  ],
  [
    'a target leaves the slots to a source that was promoted again without the offer',
    'election won',
    {
      cluster: true,
      seed: 3569,
      setup: {
        shards: 3,
        servers: 5,
        nodeTimeoutMs: 600,
        hasNames: false,
        directives: ['appendonly yes', 'appendfsync always', 'save ""'],
      },
      faults: [
        { atMs: 0, kind: 'struck migration', ms: 5, dice: 8052 },
        { atMs: 329, kind: 'forced failover', ms: 300, dice: 3959 },
      ],
    },
  ],
])
