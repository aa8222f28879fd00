/* An application that sets the keys 0, 1, 2, ... one after the other, so any moment has the first n of them. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Cluster, Redis } from 'ioredis'
import { expect, onTestFinished } from 'vitest'

const PAUSE_MS = 10
/** They take many times the 0.1 s of writes that a restored moment may lack. */
const STRIDE = 100

export interface Moment {
  at: string
  /** The bounds of the number of keys at that time. */
  least: number
  most: number
}

export class Writer {
  private acknowledged = 0
  private lastError = ''
  private runs = true
  private readonly client: Redis | Cluster
  private readonly ended: Promise<void>

  constructor(client: Redis | Cluster) {
    this.client = client
    client.on('error', error => (this.lastError = String(error)))
    this.ended = this.write()
    onTestFinished(() => {
      this.runs = false
      client.disconnect()
    })
  }

  /** Waits for further writes. */
  async advance(count = 20): Promise<void> {
    const wanted = this.acknowledged + count
    await expect.poll(() => this.acknowledged >= wanted || `stuck: ${this.lastError}`).toBe(true)
  }

  /** A moment with writes before and after it. */
  async moment(): Promise<Moment> {
    await this.advance()
    const least = this.acknowledged
    await this.advance(STRIDE)
    const moment = { at: new Date().toISOString(), least, most: this.acknowledged + 1 }
    await this.advance()
    return moment
  }

  /** Stops, and reads every acknowledged write back. */
  async finish(): Promise<void> {
    this.runs = false
    await this.ended
    await expectFirst(this.client, this.acknowledged)
  }

  private async write(): Promise<void> {
    for (; this.runs; await sleep(PAUSE_MS)) {
      await this.client.set(`app:${this.acknowledged}`, this.acknowledged).then(
        () => this.acknowledged++,
        error => (this.lastError = String(error)),
      )
    }
  }
}

async function expectFirst(client: Redis | Cluster, count: number): Promise<void> {
  const numbers = Array.from({ length: count }, (_, n) => String(n))
  expect(await Promise.all(numbers.map(n => client.get(`app:${n}`)))).toEqual(numbers)
}

export async function expectMoment(client: Redis | Cluster, { least, most }: Moment): Promise<void> {
  await expectFirst(client, least)
  const later = Array.from({ length: STRIDE }, (_, n) => client.get(`app:${most + n}`))
  expect((await Promise.all(later)).filter(value => value !== null)).toEqual([])
}
