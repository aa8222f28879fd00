/*
 * Overwrites random keys at a fixed rate, on one connection to a proxy, and ends at the first error. Each
 * batch appends its number to a list, which shows later whether it was applied once.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Daemon } from '../appliance/daemon.ts'
import { now } from '../clock.ts'
import { pair } from '../recovery/data.ts'
import { Pipeline } from '../recovery/pipeline.ts'

const pauseMs = 10
/** It makes up for a delay of up to this. */
const mostDelayMs = 200

export class Writer {
  readonly list: string
  /** How long each confirmed batch has waited. */
  readonly waitsMs: number[] = []
  writes = 0
  failure: string | undefined

  constructor(proxy: Daemon, keys: number, perSecond: number) {
    this.list = `batches:${proxy.host.address}`
    void this.run(new Pipeline(proxy), keys, perSecond)
  }

  private async run(pipeline: Pipeline, keys: number, perSecond: number): Promise<void> {
    for (let lastSent = now(); ; await sleep(pauseMs)) {
      const [number, sent] = [this.waitsMs.length, now()]
      const count = Math.max(1, Math.round((Math.min(sent - lastSent, mostDelayMs) * perSecond) / 1000))
      lastSent = sent
      let requests = ''
      for (let n = 1; n < count; n++)
        requests += `*3\r\n$3\r\nSET\r\n${pair(Math.floor(Math.random() * keys), number)}`
      this.failure = await pipeline.send(`${requests}RPUSH ${this.list} ${number}\r\n`, count)
      if (this.failure !== undefined) return
      this.waitsMs.push(now() - sent)
      this.writes += count
    }
  }

  /** How many batches the data has. Throws unless they are the first ones, each once. */
  async kept({ connection }: Daemon): Promise<number> {
    const numbers = (await connection.demand('LRANGE', this.list, 0, -1)) as string[]
    const wrong = numbers.findIndex((number, at) => Number(number) !== at)
    if (wrong >= 0) throw new Error(`${this.list} has batch ${numbers[wrong]} in the place of ${wrong}`)
    return numbers.length
  }
}
