/*
 * Memory of collections and HyperLogLogs, many small ones and single large ones: the growth of the resident
 * set and of used_memory over an empty server, and the total of the process. An empty Holdfast has about 55
 * MiB more than an empty redis-server, most of it pages of Node's binary.
 *
 * Before the measurement, a tenth of the data is written and deleted, and the server releases what it can. So
 * memory that the process itself needs to receive such data, mainly for compiled code, is not counted as
 * data. (It is about 5 MiB here, a tenth of the smallest row, and varies from run to run.)
 */
import { encodeRequest } from '../support/raw-client.ts'
import type { ServerProcess } from '../support/server-process.ts'
import { info, startBoth, stopBoth, untilFreed } from './contestants.ts'
import { type Growth, mib, since, state } from './growth.ts'
import type { Options } from './options.ts'
import { pour, pourPending, pourSmall, pourStream, send, type Type } from './pour.ts'
import { type Row, ratioGoal } from './table.ts'

interface Shape {
  what: string
  /** Keys of many small collections, or elements of one large collection. */
  count: number
  fill: (port: number, count: number) => Promise<void>
  target: string
}

function shapes(quick: boolean): Shape[] {
  const keys = quick ? 25_000 : 100_000
  const elements = quick ? 250_000 : 1_000_000
  const small = (type: Type, name: string) => ({
    what: `${keys / 1000}k ${name}`,
    count: keys,
    fill: (port: number, count: number) => pourSmall(port, type, type, count, 10),
    target: '<= 1.0x',
  })
  const large = (type: Type, name: string) => ({
    what: `a ${name} of ${elements / 1000}k`,
    count: elements,
    fill: (port: number, count: number) => pour(port, type, type, count),
    target: '<= 0.8x',
  })
  return [
    small('hash', 'hashes of 10 fields'),
    small('list', 'lists of 10'),
    {
      what: `${keys / 1000}k HyperLogLogs of 3 elements`,
      count: keys,
      fill: (port: number, count: number) =>
        send(port, count, at => encodeRequest(['PFADD', `hll:${at}`, 'a', 'b', at]).toString('latin1')),
      target: '<= 1.0x',
    },
    large('hash', 'hash'),
    large('set', 'set'),
    large('zset', 'sorted set'),
    { ...large('list', 'list'), target: '<= 1.0x' },
    {
      what: `a stream of ${elements / 1000}k`,
      count: elements,
      fill: (port, count) => pourStream(port, 'stream', count),
      target: '<= 1.0x',
    },
    {
      what: `${elements / 1000}k pending entries, and their stream`,
      count: elements,
      fill: (port, count) => pourPending(port, 'stream', count),
      target: '<= 0.8x',
    },
  ]
}

interface Memory {
  growth: Growth
  /** Resident bytes of the whole process. */
  rss: number
}

async function measure(server: ServerProcess, { fill, count }: Shape): Promise<Memory> {
  const empty = await info(server, 'used_memory')
  await fill(server.port, count / 10)
  const some = await info(server, 'used_memory')
  await server.send('FLUSHALL')
  await untilFreed(server, empty + (some - empty) / 2)
  await server.send('MEMORY', 'PURGE')
  const start = await state(server)
  await fill(server.port, count)
  const end = await state(server)
  return { growth: since(start, end), rss: end.rss }
}

export async function collections({ quick }: Options): Promise<Row[]> {
  const rows: Row[] = []
  for (const shape of shapes(quick)) {
    const both = await startBoth()
    const redis = await measure(both.redis, shape)
    const holdfast = await measure(both.holdfast, shape)
    await stopBoth(both)
    const row = (name: string, show: (of: Memory) => string) => ({
      what: `${shape.what}, ${name}`,
      redis: show(redis),
      holdfast: show(holdfast),
    })
    const ratio = (of: (growth: Growth) => number) =>
      ratioGoal(of(holdfast.growth) / of(redis.growth), shape.target)
    rows.push(
      {
        ...row('RSS growth', ({ growth, rss }) => `${mib(growth.rss)} of ${mib(rss)}`),
        ...ratio(of => of.rss),
      },
      { ...row('used_memory growth', ({ growth }) => mib(growth.used)), ...ratio(of => of.used) },
    )
  }
  return rows
}
