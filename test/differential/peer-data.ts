/* Data that travels between Holdfast and its peers: what each can write, and what it holds. */
import { dataOf } from '../released/contents.ts'
import type { Arg } from '../support/raw-client.ts'
import { plain } from '../support/reply.ts'
import type { Maker, ServerProcess } from '../support/server-process.ts'

const FAR = 4_102_444_800_000

export const LIBRARY = "#!lua name=travels\nredis.register_function('one', function() return 1 end)"

/** Sends requests in order; an error reply is thrown. Returns the last reply. */
export async function send(server: ServerProcess, ...requests: (string | Arg[])[]) {
  const client = await server.connect()
  const replies = await client.pipeline(
    requests.map(each => (typeof each === 'string' ? each.split(' ') : each)),
  )
  client.close()
  const values = replies.map(plain)
  const failed = values.flat().find(value => value instanceof Error)
  if (failed !== undefined) throw new Error(`${server.maker}: ${failed.message}`)
  return values.at(-1)
}

/**
 * Every key with its type, expiry and value, the times of fields, and the libraries, alike for every maker.
 */
export async function held(server: Pick<ServerProcess, 'connect' | 'maker'>) {
  const client = await server.connect()
  const ask = async (...argv) => {
    const words = argv.length === 1 ? argv[0].split(' ') : argv
    if (words[0] === 'HPEXPIRETIME' && server.maker === 'redis') return words.slice(4).map(() => -1)
    const reply = plain(await client.send(...words))
    if (reply instanceof Error) throw reply
    // Each prints scores with its own number of digits.
    if (words[0] !== 'ZRANGE') return reply
    return reply.map((text, at) => (at % 2 === 0 ? text : String(Number(text.replace('inf', 'Infinity')))))
  }
  try {
    return await dataOf(ask)
  } finally {
    client.close()
  }
}

/** Round `n` of writes to all types, with the commands that the maker has. Repeating one does no harm. */
export function writes(maker: Maker, n: number): string[] {
  const k = n % 7
  const all = [
    `SET string:${k} ${n} PX 900000000`,
    `SETBIT bitmap ${n} 1`,
    `PFADD visitors ${n}`,
    `LPUSH list:${k} ${n} x${n}`,
    `RPOP list:${k}`,
    `SADD set:${k} ${n} m${n}`,
    `SPOP set:${k}`,
    `ZADD zset:${k} ${n / 4} m${n}`,
    `GEOADD places 13.36 38.1${n} p${n}`,
    `HSET hash:${k} f${n} ${n}`,
    `XADD events * n ${n}`,
    'XREADGROUP GROUP workers one COUNT 1 STREAMS events >',
    'XAUTOCLAIM events workers two 0 0 COUNT 1',
  ]
  if (maker === 'redis') return all
  all.push(
    `HSETEX sessions:${k} PX 900000000 FIELDS 2 a${n} 1 b${n} 2`,
    `HGETEX sessions:${k} PERSIST FIELDS 1 a${n}`,
    `HPEXPIREAT hash:${k} ${FAR + n} FIELDS 1 f${n}`,
    `HINCRBYFLOAT sessions:${k} b${n} 0.5`,
    `HSET gone f${n} 1 g${n} 2`,
    `HGETDEL gone FIELDS 1 f${n}`,
    `MSETEX 2 pair:${k} ${n} other:${k} ${n} EX 900000`,
    `SET pair:${k} next IFEQ ${n}`,
  )
  if (maker !== 'redis-8.8') all.push(`DELIFEQ other:${k} ${n}`)
  if (maker === 'valkey-9.1') return all
  all.push(
    `SET lock ${n}`,
    `DELEX lock IFEQ ${n}`,
    'INCREX quota BYINT 2 PX 900000000',
    'BITOP DIFF difference bitmap visitors',
    `XADD short ${n + 1}-1 f v`,
    n % 2 === 0 ? `XDELEX short DELREF IDS 1 ${n + 1}-1` : 'XTRIM short MAXLEN 2 ACKED',
  )
  return all
}

/** What `writes` needs first. */
export const BEFORE_WRITES = ['XGROUP CREATE events workers 0 MKSTREAM', ['FUNCTION', 'LOAD', LIBRARY]]
