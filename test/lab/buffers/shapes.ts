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
  'many-values': times => readers(100 * times, 100, [['MGET', ...Array(18).fill('hot')]]),
  'spanning-reply': times => readers(1, 100 * times, [['MGET', ...Array(600).fill('hot')]]),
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

/** The names of `hot` in the first, second and third shard. */
export const hotKeys: string[] = ['{b}hot', '{c}hot', '{a}hot']

/**
 * The shape for three shards. A third of the clients begins at each. Reads go from shard to shard, and so do
 * the keys of a request. A write would wait for the shard before, so other pipelines move on after 1,000.
 */
export function spread({ crowds }: Shape): Crowd[] {
  return crowds.flatMap(crowd => {
    const stride = crowd.requests.every(request => request === GET) ? 1 : 1000
    return hotKeys
      .map((_, first) => ({
        ...crowd,
        clients: Math.floor((crowd.clients + 2 - first) / 3),
        requests: crowd.requests.map((request, i) =>
          request.map((arg, at) =>
            arg === 'hot' ? hotKeys[(first + Math.floor(i / stride) + at) % 3] : arg,
          ),
        ),
      }))
      .filter(({ clients }) => clients > 0)
  })
}
