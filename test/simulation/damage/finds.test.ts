/* Plans with which the damage modes have found a fault. */
import { keepFinds } from '../keep-finds.ts'

keepFinds([
  [
    'an asynchronous primary whose checksum file is damaged too waits for its replicas',
    'appendonlydir.seal (',
    {
      seed: 155,
      setup: {
        servers: 3,
        sentinels: 3,
        downAfterMs: 400,
        failoverTimeoutMs: 1000,
        directives: [],
        lastNeverPromoted: false,
      },
      damage: { mode: 'no', extent: 'one', victim: 0 },
      faults: [
        { atMs: 20, kind: 'damage while it is down', ms: 200, dice: 3111, harm: 'lost-file' },
        { atMs: 852, kind: 'damage while it is down', ms: 50, dice: 9844, harm: 'flipped-bit' },
      ],
    },
  ],
  [
    'a member that has joined anew and is damaged again leaves the others a majority',
    'again as a new member',
    {
      seed: 179,
      setup: {
        servers: 3,
        sentinels: 3,
        downAfterMs: 400,
        failoverTimeoutMs: 1000,
        directives: [],
        lastNeverPromoted: false,
      },
      damage: { mode: 'fsync', extent: 'one', victim: 0 },
      faults: [
        { atMs: 20, kind: 'damage before its promotion', ms: 200, dice: 56, harm: 'failing-reads' },
        { atMs: 110, kind: 'damage to one of two copies', ms: 500, dice: 8615, harm: 'lost-tail' },
      ],
    },
  ],
])
