/** The parts that keep clients within their budget, as the engine sees them. */
import { type Client, clientState } from '../../../shared/client/client.ts'
import type { Args } from '../../../shared/resp/args.ts'
import type { Server } from '../server.ts'
import type { KeyWaits } from '../waiting/key-waits.ts'
import type { Postponed } from '../waiting/postponed.ts'
import type { Waiting } from '../waiting/waiting.ts'
import { Budget } from './budget.ts'
import { SlowClients } from './slow-clients.ts'
import { Throttle } from './throttle.ts'

/** The parts count on ten ticks a second. A long time is our own stall, in which no client could move. */
const [TICK_MS_MIN, TICK_MS_MAX] = [90, 1000]

interface Waits {
  readonly waiting: Waiting
  readonly keyWaits: KeyWaits
  readonly postponed: Postponed
}

export class Backpressure {
  readonly budget: Budget
  readonly throttle: Throttle
  readonly slowClients: SlowClients
  private tickedAt = 0
  private readonly server: Server
  private readonly postponed: Postponed

  constructor(server: Server, waits: Waits, retry: (client: Client, args: Args) => void) {
    this.server = server
    this.postponed = waits.postponed
    this.budget = new Budget(server)
    this.throttle = new Throttle(server, this.budget, waits, retry)
    this.slowClients = new SlowClients(server, this.budget)
  }

  /** After a read: the client's requests that have not run take so many bytes more. */
  inputChanged(client: Client, growth: number): void {
    const { buffers } = this.server
    buffers.weigh(client)
    this.budget.inputChanged(client, growth < 0)
    if (growth < 0 || client.has(clientState.blocked) || this.throttle.inputGrown(client)) return
    if (client.has(clientState.postponed)) this.postponed.grown(client)
  }

  /** After the replies of a turn have left. */
  endTurn(): void {
    this.slowClients.watch()
    this.throttle.watch()
    this.budget.intake.admit()
  }

  /** In a turn. */
  tick(): void {
    const { steadyNow } = this.server.keyspace.state
    const elapsedMs = Math.min(TICK_MS_MAX, steadyNow - this.tickedAt)
    if (elapsedMs < TICK_MS_MIN) return
    this.tickedAt = steadyNow
    this.budget.tick(this.throttle.hasQueue)
    this.slowClients.tick(elapsedMs, this.throttle.hasQueue)
    this.throttle.tick()
  }

  disconnected(client: Client): void {
    this.throttle.remove(client)
    this.budget.intake.remove(client)
  }
}
