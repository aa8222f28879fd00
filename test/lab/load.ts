/*
 * The load for throughput: connections that each send a pipeline of SETs and wait for all replies. Unlike
 * redis-benchmark it can put WAIT into the pipeline, so one generator serves all systems.
 */
import { once } from 'node:events'
import { connect } from 'node:net'
import { cpuUs } from '../benchmark/process-usage.ts'
import { encodeRequest } from '../support/raw-client.ts'
import type { Appliance } from './appliance/appliance.ts'
import { now } from './clock.ts'

export const connections = 50
export const pipeline = 16
export const valueBytes = 64
/** Each connection sends this many different pipelines in turn: 80,000 keys in all. */
const variants = 100

export interface Load {
  ms: number
  /** `WAIT 1 0` follows every nth SET; 0 for none. */
  waitEvery: number
}

export interface Throughput {
  writesPerSecond: number
  /** The CPU time of all three servers. */
  cpuUsPerWrite: number
}

function requests(prefix: string, waitEvery: number): Buffer[] {
  return Array.from({ length: pipeline }, (_, at) => at + 1).flatMap(count => [
    encodeRequest(['SET', `${prefix}:${count}`, 'x'.repeat(valueBytes)]),
    ...(waitEvery > 0 && count % waitEvery === 0 ? [encodeRequest(['WAIT', 1, 0])] : []),
  ])
}

/** @returns a function that writes until the given time, and returns the number of acknowledged writes */
async function open({ primary }: Appliance, number: number, waitEvery: number) {
  const pipelines = Array.from({ length: variants }, (_, at) => requests(`key:${number}:${at}`, waitEvery))
  const replies = pipelines[0]!.length
  const batches = pipelines.map(each => Buffer.concat(each))
  const socket = connect({ host: primary.host.address, port: primary.port, noDelay: true })
  await once(socket, 'connect')
  return (end: number) =>
    new Promise<number>((resolve, reject) => {
      let [done, lines] = [0, 0]
      socket.setTimeout(30_000, () => reject(new Error('the primary has stopped replying')))
      socket.on('error', reject).on('close', () => reject(new Error('the primary closed a connection')))
      socket.on('data', (chunk: Buffer) => {
        if (chunk.includes('-')) return reject(new Error(`a write was refused: ${chunk}`))
        for (const byte of chunk) if (byte === 10) lines++
        if (lines < replies) return
        lines = 0
        done++
        if (now() < end) socket.write(batches[done % variants]!)
        else resolve(done * pipeline)
      })
      socket.write(batches[0]!)
    }).finally(() => socket.destroy())
}

export async function measureThroughput(appliance: Appliance, { ms, waitEvery }: Load): Promise<Throughput> {
  const used = () => appliance.servers.reduce((sum, { pid }) => sum + cpuUs(pid), 0)
  const writers = await Promise.all(
    Array.from({ length: connections }, (_, at) => open(appliance, at, waitEvery)),
  )
  const [start, usedBefore] = [now(), used()]
  const writes = (await Promise.all(writers.map(write => write(start + ms)))).reduce((a, b) => a + b)
  return { writesPerSecond: (writes * 1000) / (now() - start), cpuUsPerWrite: (used() - usedBefore) / writes }
}
