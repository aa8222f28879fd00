/*
 * What the first clients of a server wait for: its start; the first calls of fast and slow commands on
 * servers that were started just before; and the requests of a paced open load (`paced-load.ts`) in the first
 * second and in the first minute.
 */
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { encodeRequest } from '../support/raw-client.ts'
import { type ServerProcess, startHoldfast, startRedis } from '../support/server-process.ts'
import { percentiles } from './open-load.ts'
import type { Options } from './options.ts'
import { pacedLoad, perSecond } from './paced-load.ts'
import { mainThreadTimes } from './process-usage.ts'
import { starts } from './start.ts'
import type { Row } from './table.ts'

/** Time from the start to the first call; `start.ts` measures calls that come at once. */
const settledMs = 500
const elements = 10_000
const targetMs = 5
/** Lua is created for the first script. */
const firstScriptMs = 30

const each = (words: (at: number) => (string | number)[]): (string | number)[] =>
  Array.from({ length: elements }, (_, at) => words(at)).flat()

const calls: readonly [name: string, words: readonly (string | number)[]][] = [
  ['GET', ['GET', 'none']],
  ['SET', ['SET', 'text', 'x'.repeat(64)]],
  ['EVAL', ['EVAL', 'return 1', 0]],
  ['INFO', ['INFO']],
  ['COMMAND', ['COMMAND']],
  ['COMMAND DOCS', ['COMMAND', 'DOCS']],
  ['ZADD of 10k', ['ZADD', 'z', ...each(at => [(at * 7919) % 10007, `member:${at}`])]],
  ['RPUSH of 10k', ['RPUSH', 'l', ...each(at => [`element:${at}`])]],
  ['SADD of 10k', ['SADD', 's', ...each(at => [`member:${at}`])]],
  ['HSET of 10k', ['HSET', 'h', ...each(at => [`field:${at}`, `value:${at}`])]],
  ['DUMP of the sorted set', ['DUMP', 'z']],
  ['DUMP of the list', ['DUMP', 'l']],
  ['DUMP of the set', ['DUMP', 's']],
  ['SORT of the list', ['SORT', 'l', 'ALPHA', 'LIMIT', 0, 10]],
  ['SAVE', ['SAVE']],
  ['DEBUG RELOAD', ['DEBUG', 'RELOAD']],
]

/** Arrives after the timed reply, however long that reply is. */
const mark = '=that was the reply='
const markRequest = encodeRequest(['ECHO', mark])
const markReply = `$${mark.length}\r\n${mark}\r\n`

/** The time from the request to the end of its reply, in milliseconds. */
function timeOf(socket: Socket, request: Uint8Array): Promise<number> {
  return new Promise((resolve, reject) => {
    let tail = ''
    const start = performance.now()
    const take = (chunk: Buffer): void => {
      tail = (tail + chunk.latin1Slice(Math.max(0, chunk.length - markReply.length))).slice(-markReply.length)
      if (tail !== markReply) return
      socket.off('data', take)
      socket.off('close', gone)
      resolve(performance.now() - start)
    }
    const gone = (): void => reject(new Error('the server closed the connection'))
    socket.on('data', take)
    socket.once('close', gone)
    socket.write(request)
  })
}

async function firstCalls(server: ServerProcess): Promise<number[]> {
  await sleep(settledMs)
  const socket = connect(server.port, '127.0.0.1').setNoDelay(true)
  await once(socket, 'connect')
  await timeOf(socket, markRequest)
  const times: number[] = []
  for (const [, words] of calls) {
    times.push(await timeOf(socket, Buffer.concat([encodeRequest(words), markRequest])))
  }
  socket.destroy()
  return times
}

type Start = () => Promise<ServerProcess>

/** The median per call over some rounds, each with a new server. */
async function firstCallsOf(start: Start, rounds: number): Promise<number[]> {
  const all: number[][] = []
  for (let round = 0; round < rounds; round++) {
    const server = await start()
    all.push(await firstCalls(server))
    await server.stop()
  }
  return calls.map(
    (_, i) =>
      percentiles(
        all.map(times => times[i]!),
        [50],
      )[0]!,
  )
}

interface Minute {
  times: Float64Array
  /** How long the main thread was ready to run but had no processor, ms. */
  queued: number
}

async function minuteOf(start: Start, warmUpServer: ServerProcess, seconds: number): Promise<Minute> {
  const server = await start()
  const before = mainThreadTimes(server.pid).queued
  const times = await pacedLoad(server, warmUpServer, seconds)
  const queued = mainThreadTimes(server.pid).queued - before
  await server.stop()
  return { times, queued }
}

export async function firstMinute({ quick, rounds }: Options): Promise<Row[]> {
  const seconds = quick ? 5 : 60
  const warmUpServer = await startRedis()
  // Compiling the load's own code must not count as time of the servers.
  await firstCalls(warmUpServer)
  const started = await starts(startRedis, startHoldfast, rounds)
  const redis = await firstCallsOf(startRedis, rounds)
  const holdfast = await firstCallsOf(startHoldfast, rounds)
  const theirs = await minuteOf(startRedis, warmUpServer, seconds)
  const ours = await minuteOf(startHoldfast, warmUpServer, seconds)
  await warmUpServer.stop()
  const firstRows = calls.map(([name], i): Row => {
    const [redisMs, holdfastMs] = [redis[i]!, holdfast[i]!]
    return {
      what: `the first ${name} of a server, median of ${rounds}`,
      redis: `${redisMs.toFixed(1)} ms`,
      holdfast: `${holdfastMs.toFixed(1)} ms`,
      ...(name === 'EVAL'
        ? { target: `<= ${firstScriptMs} ms`, met: holdfastMs <= firstScriptMs }
        : { target: '' }),
    }
  })
  const rows = [...started, ...firstRows]
  for (const first of [1, seconds]) {
    const line = ({ times }: Minute) => shares(times.subarray(0, first * perSecond))
    rows.push({
      what: `p50/p99/p99.9/max, the first ${first} s, ${perSecond} mixed requests/s, open load`,
      redis: `${line(theirs)
        .map(ms => ms.toFixed(2))
        .join(' / ')} ms`,
      holdfast: `${line(ours)
        .map(ms => ms.toFixed(2))
        .join(' / ')} ms`,
      target: `p99 <= ${targetMs} ms`,
      met: line(ours)[1]! <= targetMs,
    })
  }
  rows.push({
    what: `main thread without a processor in these ${seconds} s`,
    redis: `${theirs.queued.toFixed(0)} ms`,
    holdfast: `${ours.queued.toFixed(0)} ms`,
    target: '',
  })
  return rows
}

const shares = (times: Float64Array): number[] => percentiles(Array.from(times), [50, 99, 99.9, 100])
