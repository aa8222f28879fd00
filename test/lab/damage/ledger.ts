/*
 * Data of which every byte can be checked: keys whose values never change, and a list that grows all the time.
 * With much data the writer also sets keys again, 10,000 a second for a gigabyte.
 */
import { hash } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { until } from '../clock.ts'
import { listKey } from '../history.ts'
import {
  keysPerPipeline,
  keysPerRequest,
  nameOf,
  pair,
  patienceMs,
  setKeys,
  textOf,
} from '../recovery/data.ts'
import { Pipeline } from '../recovery/pipeline.ts'
import type { Member } from './sites.ts'

const pauseMs = 20
const keysPerOverwrite = 23_000

const elementOf = (number: number) => `${number}:${hash('sha512', `${number}`).repeat(2)}`

export class Ledger {
  /** The numbers of the elements, in order. */
  readonly acknowledged: number[] = []
  private readonly pipelines: Pipeline[]
  private keys = 0
  private hurriesUntil = 0

  constructor(members: readonly Member[]) {
    this.pipelines = members.map(member => new Pipeline(member))
  }

  /** Sets the keys, and begins to write. */
  async start(keys: number): Promise<void> {
    for (; this.keys < keys; this.keys += keysPerPipeline) {
      await until(() => this.send(pipeline => setKeys(pipeline, this.keys)), patienceMs)
    }
    void this.write()
  }

  /** Writes without pauses until so many more are acknowledged. */
  more(count: number): Promise<void> {
    this.hurriesUntil = this.acknowledged.length + count
    return until(() => (this.acknowledged.length < this.hurriesUntil ? 'no server takes writes' : undefined))
  }

  /** Throws if the server shows a wrong list. @returns what it lacks of the first `due` acknowledged writes */
  async checkList({ connection, logPath }: Member, due: number): Promise<string | undefined> {
    const reply = (await connection.askAll([['READONLY'], ['LRANGE', listKey, 0, -1]])).at(-1)
    if (!Array.isArray(reply)) return `LRANGE gets ${reply}`
    const numbers = reply.map(element => Number.parseInt(element, 10))
    const wrong = reply.find(
      (element, at) => element !== elementOf(numbers[at]!) || numbers[at]! <= numbers[at - 1]!,
    )
    if (wrong !== undefined) throw new Error(`wrong value: ${JSON.stringify(wrong)} (${logPath})`)
    const kept = new Set(numbers)
    const missing = this.acknowledged.slice(0, due).filter(number => !kept.has(number))
    if (missing.length === 0) return undefined
    const text = `${missing.length} acknowledged writes are missing, from ${missing[0]} on (${logPath})`
    if (missing[0]! < numbers.at(-1)!) throw new Error(text)
    return text
  }

  /** Throws if a key is wrong or missing. */
  async checkKeys({ connection, logPath }: Member): Promise<void> {
    await connection.ask('READONLY')
    for (let first = 0; first < this.keys; first += keysPerRequest) {
      const names = Array.from({ length: keysPerRequest }, (_, at) => nameOf(first + at))
      const values = (await connection.demand('MGET', ...names)) as unknown[]
      const at = values.findIndex((value, at) => value !== textOf(first + at))
      if (at >= 0) throw new Error(`wrong value: ${names[at]} is ${JSON.stringify(values[at])} (${logPath})`)
    }
  }

  /** After a refusal the next server has its turn. */
  private async send(
    request: (pipeline: Pipeline) => Promise<string | undefined>,
  ): Promise<string | undefined> {
    const refusal = await request(this.pipelines[0]!)
    if (refusal !== undefined) this.pipelines.push(this.pipelines.shift()!)
    return refusal
  }

  private async write(): Promise<void> {
    const length = Math.floor(this.keys / keysPerOverwrite)
    for (let number = 1; ; number++) {
      const sets = Array.from(
        { length },
        () => `*3\r\n$3\r\nSET\r\n${pair(Math.floor(Math.random() * this.keys))}`,
      )
      const requests = `${sets.join('')}RPUSH ${listKey} ${elementOf(number)}\r\n`
      const refusal = await this.send(pipeline => pipeline.send(requests, length + 1))
      if (refusal === undefined) this.acknowledged.push(number)
      if (refusal !== undefined || this.acknowledged.length >= this.hurriesUntil) await sleep(pauseMs)
    }
  }
}
