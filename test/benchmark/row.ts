// The form of a row of the comparison, and what rows make their requests of.
import type { ServerProcess } from '../support/server-process.ts'
import type { Shape } from './closed-load.ts'
import { digits } from './pour.ts'
import type { Bar } from './verdict.ts'

export type Figure = 'cpu' | 'mainThread' | 'p50' | 'p99' | 'rate' | 'hitRate' | 'growth' | 'memory'

export interface Size {
  keys: number
  /** Of all rounds together. */
  requests: number
}

export interface Peer {
  maker: 'redis-8.8' | 'valkey-9.1'
  module?: string
}

export interface Workload extends Shape {
  name: string
  /** `standard` are the tests of redis-benchmark; `more` and `types` run only when they are named. */
  group: 'standard' | 'traffic' | 'weak' | 'threads' | 'more' | 'types'
  /** The words of request number `n`, or an inline request. */
  request(n: number, keys: number): readonly string[] | string
  /** Requests in one round. */
  requests: number
  /** Fills an empty server. */
  data?: (server: ServerProcess, size: Size) => Promise<void>
  /** The requests use the data up. */
  drains?: boolean
  /** The share of requests that are reads which may miss. Without it, a miss is a fault of the workload. */
  readShare?: number
  /** Threads that spin beside the load. */
  busyLoops?: number
  /** Holdfast with this many is compared with Holdfast without. */
  ioThreads?: number
  /** The only peer that has the commands, and the file of the module that it needs for them. */
  peer?: Peer
  /** The row that is like this one, with ten times the keys. */
  tenthOf?: string
  /** The first one decides which peer is the faster. */
  bars: Partial<Record<Figure, Bar>>
}

/** `weight` divides the requests of a round, so that rounds of all rows take about the same time. */
export type Details = Partial<Workload> & { weight?: number }

export const level = { atMost: 1 }

export function rows(group: Workload['group'], usualPipelines: number[]) {
  return (name: string, request: Workload['request'], details: Details = {}, pipelines = usualPipelines) =>
    pipelines.map((pipeline): Workload => {
      const requests = pipeline === 1 ? 5000 : 32_000
      // Without a pipeline, the system calls outweigh a light command.
      const weight = Math.max(1, (details.weight ?? 1) / (pipeline === 1 ? 6 : 1))
      const standard = { cpu: { atMost: pipeline === 1 ? 1 : 0.8 }, p99: { atMost: 1.1 } }
      const bars = group === 'standard' ? standard : { cpu: level }
      return { name, group, request, pipeline, clients: 50, requests: requests / weight, bars, ...details }
    })
}

export function encode(request: readonly string[] | string): string {
  if (typeof request === 'string') return `${request}\r\n`
  return request.reduce((text, word) => `${text}$${word.length}\r\n${word}\r\n`, `*${request.length}\r\n`)
}

/** A number in [0, 1) that looks random and depends only on `n`, so all servers get the same requests. */
export function random(n: number): number {
  let bits = Math.imul(n ^ (n >>> 16) ^ 0x9e3779b9, 0x85ebca6b)
  bits = Math.imul(bits ^ (bits >>> 13), 0xc2b2ae35)
  return ((bits ^ (bits >>> 16)) >>> 0) / 2 ** 32
}

export const any = (n: number, count: number) => digits(Math.floor(random(n) * count))
