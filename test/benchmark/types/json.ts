// The rows for JSON documents of 1 KB, beside valkey-json.
import { digits, send } from '../pour.ts'
import { any, type Details, encode, level, rows, type Workload } from '../row.ts'

const order = (n: number): string =>
  JSON.stringify({
    id: n,
    customer: { name: 'Ada Lovelace', email: 'ada@example.com', isActive: true, since: '2021-03-04' },
    tags: ['priority', 'gift', 'express'],
    lines: Array.from({ length: 10 }, (_, i) => ({
      sku: `item-${1000 + i}`,
      title: 'An article in the catalogue',
      count: 1 + i,
      price: 19.95,
    })),
    total: 1097.25,
    note: null,
  })

const count = (keys: number): number => Math.ceil(keys / 20)
const key = (n: number, keys: number): string => `order:${any(n, count(keys))}`
const sample = order(1)

const orders: Details = {
  peer: { maker: 'valkey-9.1', module: 'libjson.so' },
  data: (server, { keys }) =>
    send(server.port, count(keys), at => encode(['JSON.SET', `order:${digits(at)}`, '$', order(at)])),
  weight: 8,
}

const row = rows('types', [16])

export const jsonRows: Workload[] = [
  row('JSON.SET 1KB', (n, keys) => ['JSON.SET', key(n, keys), '$', sample], {
    ...orders,
    bars: { cpu: level, memory: level },
  }),
  row('JSON.GET 1KB', (n, keys) => ['JSON.GET', key(n, keys)], orders),
  row('JSON.GET path', (n, keys) => ['JSON.GET', key(n, keys), '$.lines[5].sku'], orders),
  row('JSON.NUMINCRBY', (n, keys) => ['JSON.NUMINCRBY', key(n, keys), '$.lines[5].count', '1'], orders),
].flat()
