/** Memory: the limit, the eviction policy, and how memory is freed. */

import { type Directive, directive } from '../../../shared/config/directive.ts'
import { bool, integer, LONG_MAX, memory, oneOf, ULONG_MAX } from '../../../shared/config/kinds.ts'

const POLICIES = [
  'volatile-lru',
  'volatile-lfu',
  'volatile-random',
  'volatile-ttl',
  'allkeys-lru',
  'allkeys-lfu',
  'allkeys-random',
  'noeviction',
]

function lazyfree(name: string): Directive {
  return directive({ name, kind: bool(), default: 'no' })
}

export const memoryLimits = [
  directive({ name: 'maxmemory', kind: memory(0, ULONG_MAX), default: '0' }),
  directive({
    name: 'maxmemory-policy',
    kind: oneOf(POLICIES, {}, ['volatile-lrm', 'allkeys-lrm']),
    default: 'noeviction',
  }),
  directive({ name: 'maxmemory-samples', kind: integer(1), default: '5' }),
  directive({ name: 'maxmemory-eviction-tenacity', kind: integer(0, 100), default: '10' }),
  directive({ name: 'lfu-log-factor', kind: integer(0), default: '10' }),
  directive({ name: 'lfu-decay-time', kind: integer(0), default: '1' }),
  lazyfree('lazyfree-lazy-eviction'),
  lazyfree('lazyfree-lazy-expire'),
  lazyfree('lazyfree-lazy-server-del'),
  lazyfree('lazyfree-lazy-user-del'),
  directive({
    name: 'lazyfree-lazy-user-flush',
    kind: bool(),
    default: 'no',
    ignored: 'flushed databases are freed in slices whatever the command says',
  }),
  directive({
    name: 'jemalloc-bg-thread',
    kind: bool(),
    default: 'yes',
    ignored: 'memory is not managed by jemalloc',
  }),
  // Redis leaves it off, and begins at 100mb; here the bound on resident memory depends on it.
  directive({ name: 'activedefrag', kind: bool(), default: 'yes' }),
  directive({ name: 'active-defrag-ignore-bytes', kind: memory(1), default: '4mb' }),
  directive({ name: 'active-defrag-threshold-lower', kind: integer(0, 1000), default: '10' }),
  directive({ name: 'active-defrag-threshold-upper', kind: integer(0, 1000), default: '100' }),
  directive({ name: 'active-defrag-cycle-min', kind: integer(1, 99), default: '1' }),
  directive({ name: 'active-defrag-cycle-max', kind: integer(1, 99), default: '3' }),
  directive({ name: 'active-defrag-cycle-us', kind: integer(0, 100000), default: '500' }),
  directive({
    name: 'active-defrag-max-scan-fields',
    kind: integer(1, LONG_MAX),
    default: '1000',
    ignored: 'values of every size are compacted in short steps',
  }),
]
