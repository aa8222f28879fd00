/*
 * Vector sets beside Redis 8.8: memory, and CPU per request at pipeline 16, with searches at the same recall.
 * The servers take turns. Redis runs each search in a thread that ends with it, so CPU times are those of
 * INFO.
 *
 * The vectors are synthetic. Like embeddings they form clusters, and vary in far fewer directions than they
 * have dimensions.
 */
import type { Arg, RawClient } from '../support/raw-client.ts'
import { plain } from '../support/reply.ts'
import { startServer } from '../support/server-process.ts'
import { info } from './contestants.ts'
import type { Options } from './options.ts'
import { random } from './row.ts'
import { type Row, ratioGoal } from './table.ts'

const DIMENSIONS = 768
const DIRECTIONS = 32
const CLUSTERS = 50
const PIPELINE = 16
/** Requests in one turn of a server. */
const TURN = 512
const QUERIES = 128
const RECALL = 0.95
const TARGET = '<= 1.0x'

type Request = (n: number, server: number) => Arg[]

let drawn = 0
const bell = (): number => 2 * (random(drawn++) + random(drawn++) + random(drawn++)) - 3
const several = <T>(length: number, make: (n: number) => T): T[] => Array.from({ length }, (_, n) => make(n))

/** Returns the function that makes the next vector. */
function vectors(): () => Buffer {
  const directions = several(DIRECTIONS, () => Float32Array.from({ length: DIMENSIONS }, bell))
  const centers = several(CLUSTERS, () => several(DIRECTIONS, () => 0.7 * bell()))
  return () => {
    const center = centers[Math.floor(CLUSTERS * random(drawn++))]!
    const vector = new Float32Array(DIMENSIONS)
    for (const [d, direction] of directions.entries()) {
      const weight = center[d]! + bell()
      for (let i = 0; i < DIMENSIONS; i++) vector[i]! += weight * direction[i]!
    }
    return Buffer.from(vector.buffer)
  }
}

async function send(client: RawClient, requests: Arg[][]): Promise<unknown[]> {
  const replies: unknown[] = []
  for (let at = 0; at < requests.length; at += PIPELINE)
    replies.push(...(await client.pipeline(requests.slice(at, at + PIPELINE))).map(plain))
  for (const reply of replies) if (reply instanceof Error) throw reply
  return replies
}

async function cpuUs(client: RawClient): Promise<number> {
  const text = String(plain(await client.send('INFO', 'cpu')))
  return [...text.matchAll(/^used_cpu_(?:sys|user):(.*)/gm)].reduce((sum, [, s]) => sum + 1e6 * Number(s), 0)
}

/** Microseconds per request for each server. The first `skipped` requests are not counted. */
async function cost(clients: RawClient[], count: number, request: Request, skipped = 0): Promise<number[]> {
  const sums = [0, 0]
  const size = Math.max(TURN, skipped / 4)
  for (let at = -skipped, turn = 0; at < count; at += size, turn++) {
    for (const server of turn % 2 === 0 ? [0, 1] : [1, 0]) {
      const client = clients[server]!
      const requests = several(Math.min(size, count - at), n => request(skipped + at + n, server))
      const before = await cpuUs(client)
      await send(client, requests)
      if (at >= 0) sums[server]! += (await cpuUs(client)) - before
    }
  }
  return sums.map(sum => sum / count)
}

/** The least EF, in steps of a tenth, that reaches the recall. `least` is each query's tenth best score. */
async function enoughEf(client: RawClient, searches: Arg[][], least: number[]): Promise<number> {
  for (let ef = 10; ; ef = Math.ceil(1.1 * ef)) {
    const replies = (await send(
      client,
      searches.map(search => [...search, 'WITHSCORES', 'EF', ef]),
    )) as string[][]
    const hits = replies.flatMap((reply, n) =>
      reply.filter((score, i) => i % 2 === 1 && Number(score) > least[n]! - 1e-6),
    )
    if (hits.length >= RECALL * 10 * searches.length) return ef
  }
}

async function measure(quantization: string, count: number): Promise<Row[]> {
  const servers = [await startServer('redis-8.8'), await startServer('holdfast')]
  const clients = await Promise.all(servers.map(server => server.connect()))
  const rows: Row[] = []
  const row = (what: string, [redis, holdfast]: number[], unit = 'µs'): void => {
    rows.push({
      what: `${count} x ${DIMENSIONS} ${quantization}: ${what}`,
      redis: `${redis!.toFixed(2)} ${unit}`,
      holdfast: `${holdfast!.toFixed(2)} ${unit}`,
      ...ratioGoal(holdfast! / redis!, TARGET),
    })
  }
  const next = vectors()
  const stored = several(count, next)
  const searches = several(QUERIES, () => ['VSIM', 'set', 'FP32', next()])
  const search = (n: number): Arg[] => searches[n % QUERIES]!
  const name = (n: number): string => `element:${Math.floor(count * random(n))}`
  const attributes = (n: number): string => JSON.stringify({ genre: 'drama', year: 1950 + (n % 70) })

  const used = () => Promise.all(servers.map(server => info(server, 'used_memory')))
  const empty = await used()
  const add: Request = n => [
    'VADD',
    'set',
    'FP32',
    stored[n]!,
    `element:${n}`,
    quantization,
    'SETATTR',
    attributes(n),
  ]
  row('VADD', await cost(clients, count, add))
  row(
    'used_memory per element',
    (await used()).map((bytes, i) => (bytes - empty[i]!) / count),
    'bytes',
  )

  const exact = await send(
    clients[1]!,
    searches.map(search => [...search, 'WITHSCORES', 'TRUTH']),
  )
  const least = (exact as string[][]).map(reply => Number(reply.at(-1)))
  const efs = [await enoughEf(clients[0]!, searches, least), await enoughEf(clients[1]!, searches, least)]
  row(
    `VSIM at recall@10 of ${RECALL} (EF ${efs.join(' and ')})`,
    await cost(clients, 4 * TURN, (n, server) => [...search(n), 'EF', efs[server]!]),
  )
  row('VSIM with the default EF', await cost(clients, 2 * TURN, search))
  row(
    'VSIM with a filter that 1 in 7 passes',
    await cost(clients, TURN, n => [...search(n), 'FILTER', '.year < 1960']),
  )
  const light: Record<string, Request> = {
    VISMEMBER: n => ['VISMEMBER', 'set', name(n)],
    VGETATTR: n => ['VGETATTR', 'set', name(n)],
    VSETATTR: n => ['VSETATTR', 'set', name(n), attributes(n)],
    'VEMB RAW': n => ['VEMB', 'set', name(n), 'RAW'],
  }
  for (const [what, request] of Object.entries(light))
    row(what, await cost(clients, 40 * TURN, request, 40 * TURN))
  row('VREM', await cost(clients, 2 * TURN, n => ['VREM', 'set', `element:${n}`], 4 * TURN))
  for (const client of clients) client.close()
  for (const server of servers) await server.stop()
  return rows
}

export async function vectorSets({ quick }: Options): Promise<Row[]> {
  const count = quick ? 5000 : 20_000
  return [
    ...(await measure('NOQUANT', quick ? count : 100_000)),
    ...(await measure('Q8', count)),
    ...(await measure('BIN', count)),
  ]
}
