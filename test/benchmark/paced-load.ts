/*
 * An open load (`schedule.ts`) of mixed requests, 5,000 per second, on servers that have just been
 * started: it shows what their first clients wait for. All requests use one connection, so the replies arrive
 * in order; the length of each kind of reply is known.
 *
 * The load would be slow at first itself, so it first works with another server.
 */
import { once } from 'node:events'
import { parentPort, Worker, workerData } from 'node:worker_threads'
import { encodeRequest, RawClient } from '../support/raw-client.ts'
import type { ServerProcess } from '../support/server-process.ts'
import { follow, type Schedule } from './schedule.ts'
import { textOf } from './scheduled-load.ts'

const perMs = 5
export const perSecond: number = 1000 * perMs
const warmUpSeconds = 2
const value = textOf(1)
const bulk = `$${value.length}\r\n${value}\r\n`.length
const keys = 1000

interface Kind {
  words: (at: number) => (string | number)[]
  /** Bytes. */
  reply: number
}

const integer = ':1\r\n'.length
/** Sent in rotation. None of them depends on earlier replies, except for values that `first` sets. */
const kinds: readonly Kind[] = [
  { words: at => ['SET', `s:${at % keys}`, value], reply: '+OK\r\n'.length },
  { words: () => ['GET', 's:first'], reply: bulk },
  { words: at => ['HSET', `h:${at % keys}`, `f:${at % 7}`, value], reply: integer },
  { words: () => ['HGET', 'h:first', 'f'], reply: bulk },
  { words: at => ['ZADD', `z:${at % 100}`, at, `m:${at % keys}`], reply: integer },
  { words: () => ['ZRANGE', 'z:first', 0, 0], reply: '*1\r\n$1\r\nm\r\n'.length },
  { words: at => ['SADD', `u:${at % 100}`, `m:${at % keys}`], reply: integer },
  { words: at => ['SISMEMBER', `u:${at % 100}`, 'm:1'], reply: integer },
  { words: at => ['LSET', 'l:first', at % 3, value], reply: '+OK\r\n'.length },
  { words: () => ['LRANGE', 'l:first', 0, -1], reply: '*3\r\n'.length + 3 * bulk },
  { words: at => ['EXPIRE', `s:${at % keys}`, 1000], reply: integer },
  { words: at => ['PFADD', `p:${at % 10}`, at], reply: integer },
  { words: () => ['TYPE', 'h:first'], reply: '+hash\r\n'.length },
  { words: at => ['DEL', `u:${at % 100}`], reply: integer },
  { words: () => ['PING'], reply: '+PONG\r\n'.length },
]

const first: readonly (string | number)[][] = [
  ['DEL', 'l:first'],
  ['SET', 's:first', value],
  ['HSET', 'h:first', 'f', value],
  ['ZADD', 'z:first', 1, 'm'],
  ['RPUSH', 'l:first', value, value, value],
]

interface Run {
  port: number
  seconds: number
}
interface Task {
  paced: readonly Run[]
}

/**
 * How long each request took, in milliseconds from when it was due, in the order in which they were due.
 * `warm-up` is a server on which the load compiles its own code.
 */
export async function pacedLoad(
  server: ServerProcess,
  warmUpServer: ServerProcess,
  seconds: number,
): Promise<Float64Array> {
  const paced = [
    { port: warmUpServer.port, seconds: warmUpSeconds },
    { port: server.port, seconds },
  ]
  const worker = new Worker(new URL(import.meta.url), { workerData: { paced } satisfies Task })
  const failed = new Promise<never>((_, reject) => worker.once('error', reject))
  const [times] = (await Promise.race([once(worker, 'message'), failed])) as [Float64Array]
  return times
}

async function run({ port, seconds }: Run): Promise<Float64Array> {
  const client = await RawClient.connect({ port })
  for (const words of first) await client.send(...words)
  client.close()
  const times = new Float64Array(seconds * perSecond)
  const schedule: Schedule = {
    dueMs: at => (at < times.length ? at / perMs : Number.POSITIVE_INFINITY),
    request: at => encodeRequest(kinds[at % kinds.length]!.words(at)),
    replyBytes: at => kinds[at % kinds.length]!.reply,
    answered(at, ms) {
      times[at] = ms
    },
  }
  await follow(port, [schedule])
  return times
}

const task = workerData as Partial<Task> | null
if (task?.paced) {
  let times: Float64Array | undefined
  for (const each of task.paced) times = await run(each)
  parentPort!.postMessage(times)
}
