/*
 * Real nodes on virtual time, network and disks. Everything that happens is an event of one queue, and the
 * seed decides every delay, so a run replays exactly.
 */

import { VirtualClock } from './clock.ts'
import type { Written } from './host.ts'
import { Machine } from './machine.ts'
import { VirtualNetwork } from './network.ts'
import { SeededRandom } from './random.ts'
import { VirtualStore } from './store.ts'

export class World {
  readonly time = new VirtualClock()
  readonly random: SeededRandom
  readonly network: VirtualNetwork
  readonly store: VirtualStore
  /** The log lines of all machines, in order, each with its time and host. */
  readonly trace: string[] = []
  /** Called with each of them. */
  readonly onNote = new Set<(who: string, text: string) => void>()
  readonly written: Written | undefined

  constructor(seed: number, written?: Written) {
    this.written = written
    this.random = new SeededRandom(seed)
    this.network = new VirtualNetwork(this.time, this.random)
    this.store = new VirtualStore(this.time, this.random)
  }

  note(who: string, text: string): void {
    this.trace.push(`${(this.time.now / 1000).toFixed(4).padStart(9)} ${who} ${text}`)
    for (const hear of this.onNote) hear(who, text)
  }

  /** A machine with an empty disk, which starts a server with this configuration file. */
  boot(host: string, config = ''): Machine {
    const machine = new Machine(this, host, config)
    machine.boot()
    return machine
  }

  run(ms: number): void {
    this.time.runUntil(this.time.now + ms)
  }

  /** Like `run`, where a tool may be at work. */
  pass(ms: number): Promise<void> {
    return this.time.passUntil(this.time.now + ms)
  }

  /** Lets time pass until `holds`; throws if it does not in time. */
  runUntil(holds: () => boolean, withinMs = 30_000): void {
    const deadline = this.time.now + withinMs
    while (!holds()) {
      if (this.time.now >= deadline) {
        throw new Error(`not within ${withinMs} ms: ${holds}\n${this.trace.slice(-30).join('\n')}`)
      }
      this.run(1)
    }
  }
}
