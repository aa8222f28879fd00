// Strings of 200 bytes that hardly compress, in slots of the shard that has the lab's list.
import { randomBytes } from 'node:crypto'
import { SLOT_COUNT, slotOfName } from '../../../shared/bytes/key-slot.ts'
import { until } from '../clock.ts'
import type { Deployment } from '../deployment.ts'
import { listKey } from '../history.ts'
import { Pipeline } from './pipeline.ts'

/** For anything that takes longer with more data. */
export const patienceMs = 600_000
/** They share a slot. */
export const keysPerRequest = 500
const requestsPerPipeline = 20
export const keysPerPipeline = keysPerRequest * requestsPerPipeline
const valueBytes = 200
const nameBytes = 16

/** The slots next to a shard's border are left out, so that rounding does not matter. */
const thirdOf = (slot: number) => Math.floor((3 * slot) / SLOT_COUNT)
const tags = Array.from({ length: 9000 }, (_, at) => `{${1000 + at}}`).filter(tag =>
  [-2, 2].every(step => thirdOf(slotOfName(tag) + step) === thirdOf(slotOfName(listKey))),
)
const values = Array.from({ length: 10_007 }, () => randomBytes(0.75 * valueBytes).toString('base64'))

export const nameOf = (key: number) => `${tags[Math.floor(key / keysPerRequest) % tags.length]}${1e9 + key}`
export const textOf = (key: number) => values[key % values.length]!

/** The name and value of a key, as two arguments of a request. */
export function pair(key: number, version = 0): string {
  return `$${nameBytes}\r\n${nameOf(key)}\r\n$${valueBytes}\r\n${textOf(key + version)}\r\n`
}

/** The number of keys whose names and values have about this size. */
export function keysIn(megabytes: number): number {
  return keysPerPipeline * Math.ceil((megabytes * 1e6) / (nameBytes + valueBytes) / keysPerPipeline)
}

/** Sets `keysPerPipeline` keys. @returns the first error */
export function setKeys(pipeline: Pipeline, first: number): Promise<string | undefined> {
  let text = ''
  for (let at = 0; at < keysPerPipeline; at++) {
    if (at % keysPerRequest === 0) text += `*${1 + 2 * keysPerRequest}\r\n$4\r\nMSET\r\n`
    text += pair(first + at)
  }
  // Without WAIT a replica would fall behind until it needs a full sync.
  return pipeline.send(`${text}WAIT 2 10000\r\n`, requestsPerPipeline + 1)
}

/** Sets the keys from 0 on, and rewrites the append only files once instead of at every doubling. */
export async function fill(deployment: Deployment, keys: number): Promise<void> {
  const { servers } = deployment
  const name = 'auto-aof-rewrite-percentage'
  const [, usual] = (await deployment.primary.connection.demand('CONFIG', 'GET', name)) as string[]
  for (const { connection } of servers) await connection.demand('CONFIG', 'SET', name, 0)
  const pipelines = new Map(servers.map(server => [server, new Pipeline(server)]))
  for (let first = 0; first < keys; first += keysPerPipeline) {
    await until(async () => {
      const refusal = await setKeys(pipelines.get(deployment.primary)!, first)
      return refusal && ((await deployment.defect()) ?? `MSET gets ${refusal}`)
    }, patienceMs)
  }
  await Promise.all(servers.map(server => server.rewrite(patienceMs)))
  for (const { connection } of servers) await connection.demand('CONFIG', 'SET', name, usual!)
}
