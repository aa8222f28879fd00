// The shapes of load. `times` is 1 or 10, and multiplies the clients, the requests or their size.
import type { Arg } from '../../support/raw-client.ts'

/** Clients that all send the same, at once. */
export interface Crowd {
  clients: number
  /** Answered before the load begins. */
  first?: Arg[]
  requests: Arg[][]
  /** Besides the replies. */
  messages?: number
  /** When they begin to read. Those that never do may be closed. */
  reads?: 'after writing' | 'late' | 'never'
}

export interface Shape {
  /** Makes the key `hot`. */
  setup?: Arg[]
  crowds: Crowd[]
}

const kilobytes = (n: number) => Buffer.alloc(n * 1000, 'v')
const hot = (n: number) => ['SET', 'hot', kilobytes(n)]
const repeat = (n: number, ...requests: Arg[][]) => Array.from({ length: n }, () => requests).flat()
const GET = ['GET', 'hot']

const readers = (clients: number, size: number, requests: Arg[][]): Shape => ({
  setup: hot(size),
  crowds: [{ clients, requests }],
})

const fanOut = (clients: number, messages: number, size: number, reads?: 'never'): Shape => ({
  crowds: [
    { clients, first: ['SUBSCRIBE', 'news'], requests: [], messages, reads },
    { clients: 1, requests: repeat(messages, ['PUBLISH', 'news', kilobytes(size)]) },
  ],
})

export const shapes = {
  stampede: times => readers(300 * times, 200, [GET]),
  'large-value': times => readers(500, 100 * times, [GET]),
  'small-pipelines': times => readers(100 * times, 10, repeat(30, GET)),
  transactions: times => readers(100 * times, 200, [['MULTI'], GET, ['EXPIRE', 'hot', 999], ['EXEC']]),
  collection: times => ({
    setup: ['RPUSH', 'hot', ...Array(2000).fill(kilobytes(1))],
    crowds: [{ clients: 20 * times, requests: [['LRANGE', 'hot', 0, -1]] }],
  }),
  uploads: times => ({ crowds: [{ clients: 50 * times, requests: [hot(1000)] }] }),
  'fan-out': times => fanOut(500, 5, 100 * times),
  'small-fan-out': times => fanOut(500, 100 * times, 1),
  'mixed-pipeline': times => readers(1, 1, repeat(10_000 * times, GET, ['EXPIRE', 'hot', 999])),
  'whole-pipeline': times => ({
    setup: hot(1),
    crowds: [{ clients: 1, requests: repeat(50_000 * times, GET), reads: 'after writing' }],
  }),
  'slow-readers': times => ({
    setup: hot(50),
    crowds: [{ clients: 10 * times, requests: repeat(200, GET), reads: 'late' }],
  }),
  'unread-messages': times => fanOut(20, 10_000 * times, 1, 'never'),
  'unread-monitor': times => ({
    crowds: [
      { clients: 1, first: ['MONITOR'], requests: [], reads: 'never' },
      { clients: 1, requests: repeat(3000 * times, ['EXISTS', kilobytes(10)]) },
    ],
  }),
} satisfies Record<string, (times: number) => Shape>

export type ShapeName = keyof typeof shapes
