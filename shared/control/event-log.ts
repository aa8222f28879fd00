/**
 * The latest events, numbered: the lines that the process logs at levels notice and warning, for later
 * queries and for listeners. A sentinel logs its events (+odown, +switch-master) in the format in which it
 * publishes them.
 */
import type { ProcessLog } from '../io/log/log.ts'

/** Number of events that are kept. */
const KEPT = 1000

export interface LoggedEvent {
  /** Starts at 1, without gaps. */
  id: number
  /** ISO 8601. */
  at: string
  level: 'notice' | 'warning'
  text: string
}

export class EventLog {
  private readonly events: LoggedEvent[] = []
  private readonly listeners = new Set<(event: LoggedEvent) => void>()
  private last = 0

  constructor(log: Pick<ProcessLog, 'onLine'>) {
    log.onLine = (level, text) => this.add(level, text)
  }

  /** The stored events after number `id`, the oldest first. */
  since(id: number): LoggedEvent[] {
    return this.events.filter(event => event.id > id)
  }

  /** Calls `tell` for every event from now on; returns a function that ends this. */
  listen(tell: (event: LoggedEvent) => void): () => void {
    this.listeners.add(tell)
    return () => this.listeners.delete(tell)
  }

  private add(level: LoggedEvent['level'], text: string): void {
    const event = { id: ++this.last, at: new Date().toISOString(), level, text }
    this.events.push(event)
    if (this.events.length > KEPT) this.events.shift()
    for (const tell of this.listeners) tell(event)
  }
}
