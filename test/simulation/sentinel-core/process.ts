/* What sentinels and modelled servers have in common: a life at a time, and a port that takes commands. */
import type { VirtualClock } from '../world/clock.ts'
import { Life } from '../world/life.ts'
import type { Socket, VirtualNetwork } from '../world/network.ts'
import type { SeededRandom } from '../world/random.ts'

export type Commands = readonly (readonly string[])[]

/** A reply has the number of its request. The greeting, SUBSCRIBE and hellos have none. */
export type Message<Body> = [request: number | null, body: Body]

/** Its event loop takes no time, so that scenarios can count packets and ticks. */
class InstantLife extends Life {
  override soon(run: () => void): void {
    this.in(0, run)
  }
}

export abstract class Process {
  abstract readonly port: number
  readonly host: string
  /** The current or last one. */
  protected life!: Life
  protected readonly clients = new Set<Socket>()
  protected readonly clock: VirtualClock
  protected readonly network: VirtualNetwork
  protected readonly random: SeededRandom

  constructor(host: string, network: VirtualNetwork, random: SeededRandom) {
    this.host = host
    this.clock = network.time
    this.network = network
    this.random = random
  }

  /** Only the last command gets a reply. */
  protected abstract received(commands: Commands, reply: (value: unknown) => void, client: Socket): void

  get alive(): boolean {
    return this.life?.alive ?? false
  }

  get paused(): boolean {
    return this.alive && this.life.isPaused
  }

  pause(ms: number): void {
    this.life.pause(ms)
  }

  wakeNow(): void {
    this.life.resume()
  }

  protected beginLife(): void {
    this.life = new InstantLife(this.clock, this.host)
    this.clients.clear()
    this.network.listen(this.life, this.port, client => {
      client.onMessage = ([request, commands]: Message<Commands>) =>
        this.received(commands, value => client.post([request, value]), client)
      this.clients.add(client)
      client.open({ data() {}, closed: () => this.clients.delete(client) })
      // It stands for the reply to a link's first command, which a paused process does not give.
      client.post([null, null])
    })
  }
}
