/*
 * Overwrites random keys at a fixed rate. It stays with a server until a write fails, and then asks all.
 * Each batch of SETs ends with a value for the lab's list, which shows later whether the batch was kept.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Daemon } from '../appliance/daemon.ts'
import { now } from '../clock.ts'
import { listKey, type Write } from '../history.ts'
import { pair } from './data.ts'
import { Pipeline } from './pipeline.ts'

export const writesPerSecond = 10_000
const pauseMs = 10
/** It makes up for a delay of up to this. */
const mostDelayMs = 200

export interface Batch extends Write {
  writes: number
}

export class SteadyWriter {
  /** The acknowledged ones, in order. */
  readonly batches: Batch[] = []
  /** How many keys it chooses from; it rests at 0. */
  keys = 0
  private current: Daemon | undefined
  private sequence = 0

  constructor(servers: readonly Daemon[]) {
    for (const server of servers) void this.run(server)
  }

  hasWrittenSince(time: number): boolean {
    return (this.batches.at(-1)?.sent ?? 0) > time
  }

  private async run(server: Daemon): Promise<void> {
    const pipeline = new Pipeline(server)
    for (let lastSent = 0; ; await sleep(pauseMs)) {
      if (this.keys === 0 || (this.current ?? server) !== server) continue
      const [value, sent] = [`steady:${++this.sequence}`, now()]
      const dueMs = this.current === server ? Math.min(sent - lastSent, mostDelayMs) : 0
      const writes = Math.max(1, Math.round((dueMs * writesPerSecond) / 1000))
      lastSent = sent
      let requests = ''
      for (let count = 1; count < writes; count++) {
        requests += `*3\r\n$3\r\nSET\r\n${pair(Math.floor(Math.random() * this.keys), this.sequence)}`
      }
      if ((await pipeline.send(`${requests}RPUSH ${listKey} ${value}\r\n`, writes)) === undefined) {
        this.current ??= server
        this.batches.push({ value, sent, acknowledged: now(), server: server.host.address, writes })
      } else if (this.current === server) this.current = undefined
    }
  }
}
