/* Plans with which the simulation has found a fault, as `make sim` prints them. */
import { keepFinds } from '../keep-finds.ts'

keepFinds([
  [
    'a subscriber of a shard channel stays when its primary follows a successor that has no slots yet',
    'some slots have no working owner',
    {
      seed: 7176,
      setup: { shards: 3, servers: 9, nodeTimeoutMs: 500, directives: ['repl-backlog-size 1'] },
      shardMode: 'receipt',
      faults: [
        { atMs: 123, kind: 'struck migration', ms: 300, dice: 4746 },
        { atMs: 567, kind: 'struck migration', ms: 5, dice: 1595 },
      ],
      routed: { spans: false, order: 'connection', grows: false, crosses: false },
      up: true,
    },
  ],
])
