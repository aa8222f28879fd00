/** The sizes at which collections change from a packed form to one that can grow. */

import { type Directive, directive } from '../../../shared/config/directive.ts'
import { bool, INT_MIN, integer, LONG_MAX, memory } from '../../../shared/config/kinds.ts'
import { filters } from './filters.ts'
import { streams } from './streams.ts'
import { timeSeries } from './time-series.ts'

function entries(name: string, initial: string, alias?: string): Directive {
  const kind = integer(0, LONG_MAX)
  return directive(
    alias === undefined ? { name, kind, default: initial } : { name, alias, kind, default: initial },
  )
}

function bytes(name: string, initial: string, alias?: string): Directive {
  const kind = memory(0)
  return directive(
    alias === undefined ? { name, kind, default: initial } : { name, alias, kind, default: initial },
  )
}

export const dataStructures = [
  entries('hash-max-listpack-entries', '512', 'hash-max-ziplist-entries'),
  bytes('hash-max-listpack-value', '64', 'hash-max-ziplist-value'),
  directive({
    name: 'list-max-listpack-size',
    alias: 'list-max-ziplist-size',
    kind: integer(INT_MIN),
    default: '-2',
  }),
  directive({ name: 'list-compress-depth', kind: integer(0), default: '0' }),
  entries('set-max-intset-entries', '512'),
  entries('set-max-listpack-entries', '128'),
  entries('set-max-listpack-value', '64'),
  entries('zset-max-listpack-entries', '128', 'zset-max-ziplist-entries'),
  bytes('zset-max-listpack-value', '64', 'zset-max-ziplist-value'),
  bytes('hll-sparse-max-bytes', '3000'),
  bytes('stream-node-max-bytes', '4096'),
  entries('stream-node-max-entries', '100'),
  ...streams,
  ...timeSeries,
  ...filters,
  directive({
    name: 'array-slice-size',
    kind: integer(256, 65536),
    default: '4096',
    ignored: 'a slice of an array always has 4,096 positions',
  }),
  directive({ name: 'array-sparse-kmax', kind: integer(0, 256), default: '10' }),
  directive({ name: 'array-sparse-kmin', kind: integer(0, 256), default: '5' }),
  directive({
    name: 'vset-force-single-threaded-execution',
    kind: bool(),
    default: 'no',
    ignored: 'vector sets use no threads',
  }),
]
