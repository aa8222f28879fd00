// Requests that create streams of every kind: small, of many nodes, with deleted entries, with groups,
// without entries.
import type { Arg } from '../../support/raw-client.ts'

const deliveredMs = 1_600_000_000_000
const binary = Buffer.from(Array.from({ length: 256 }, (_, n) => n))
const numbers = (count: number) => Array.from({ length: count }, (_, n) => n)
const max = '18446744073709551615'

function groups(key: string): Arg[][] {
  return [
    ['XGROUP', 'CREATE', key, 'g', 0],
    ['XGROUP', 'CREATE', key, 'behind', 0],
    ['XGROUP', 'CREATE', key, binary, '$', 'ENTRIESREAD', 7],
    ['XREADGROUP', 'GROUP', 'g', 'alice', 'COUNT', 5, 'STREAMS', key, '>'],
    ['XREADGROUP', 'GROUP', 'g', binary, 'COUNT', 3, 'STREAMS', key, '>'],
    ['XREADGROUP', 'GROUP', 'g', 'without acknowledgement', 'NOACK', 'COUNT', 1, 'STREAMS', key, '>'],
    ['XGROUP', 'CREATECONSUMER', key, 'g', 'idle'],
    ['XCLAIM', key, 'g', 'bob', 0, '2-0', '3-0', 'TIME', deliveredMs, 'RETRYCOUNT', 300],
    ['XCLAIM', key, 'g', 'alice', 0, '1-0', 'TIME', 0, 'JUSTID'],
    ['XACK', key, 'g', '5-0'],
    // Deleted, and still pending.
    ['XDEL', key, '4-0', '6-0'],
  ]
}

const filled: Arg[][] = [
  ['XADD', 'stream small', '1-1', 'field', 'value', '', '', binary, binary],
  ['XADD', 'stream small', '1-2', 'other', -5],
  ['XADD', 'stream of one', `${max}-${max}`, 'f', 'v'],
  ...numbers(700).map(n => [
    'XADD',
    'stream of nodes',
    `${n + 1}-${n % 3}`,
    'n',
    n,
    'text',
    'x'.repeat(n % 90),
  ]),
  ['XDEL', 'stream of nodes', '1-0', ...numbers(150).map(n => `${n * 3 + 100}-0`)],
  ['XTRIM', 'stream of nodes', 'MAXLEN', '~', 500],
  ...numbers(20).map(n => ['XADD', 'stream with groups', `${n + 1}-0`, 'f', n]),
  ...groups('stream with groups'),
  ['XGROUP', 'CREATE', 'stream made for a group', 'g', '5-5', 'MKSTREAM', 'ENTRIESREAD', 0],
  ...numbers(9).map(n => ['XADD', 'stream that ran dry', `${n + 1}-0`, 'f', n]),
  ...groups('stream that ran dry'),
  ['XTRIM', 'stream that ran dry', 'MAXLEN', 0],
  ['XADD', 'stream that was told', '3-3', 'f', 'v'],
  ['XSETID', 'stream that was told', '7-0', 'ENTRIESADDED', '9223372036854775807', 'MAXDELETEDID', '6-6'],
]

/** May be sent again: an entry is added only once. */
export const fillStreams: Arg[][] = [
  [
    'DEL',
    ...new Set(filled.filter(([name]) => name === 'XADD').map(argv => argv[1]!)),
    'stream made for a group',
  ],
  ...filled,
]
