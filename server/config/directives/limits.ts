/** Limits on clients, requests and replies. */

import { directive } from '../../../shared/config/directive.ts'
import {
  integer,
  LONG_MAX,
  memory,
  memoryOrAuto,
  percentOrMemory,
  UINT_MAX,
} from '../../../shared/config/kinds.ts'
import { outputBufferLimits } from '../kinds.ts'

const MIB = 1024 * 1024

export const limits = [
  directive({ name: 'maxclients', kind: integer(1, UINT_MAX), default: '10000' }),
  directive({ name: 'maxmemory-clients', kind: percentOrMemory(), default: '0' }),
  directive({
    name: 'client-buffer-budget',
    kind: memoryOrAuto(MIB),
    default: 'auto',
    about:
      'the memory for requests and replies, beside `maxmemory`; 0 counts them in it. `auto`: 40 MiB or 5 % ' +
      'of `maxmemory` with a `deployment-id` or behind a proxy, else 0',
  }),
  directive({ name: 'client-query-buffer-limit', kind: memory(MIB), default: '1gb' }),
  directive({
    name: 'client-output-buffer-limit',
    kind: outputBufferLimits,
    default: 'normal 0 0 0 slave 256mb 64mb 60 pubsub 32mb 8mb 60',
  }),
  directive({ name: 'proto-max-bulk-len', kind: memory(MIB), default: '512mb' }),
  directive({ name: 'tracking-table-max-keys', kind: integer(0, LONG_MAX), default: '1000000' }),
]
