/**
 * How many clients a proxy takes. Each is a client of the primary, which refuses those beyond its own
 * `maxclients`. So unless the proxy is given a limit, it minds only its descriptors, and how many may pile up
 * while no primary can refuse them.
 */
import type { ConfigStore } from '../../shared/config/store.ts'
import type { Backend } from './backend.ts'

export const FULL = 'ERR max number of clients reached'
/** So many may wait beyond the most that a primary has served at once. */
const NEWCOMERS_MAX = 10_000

export class Room {
  /** Those that are left for clients. */
  descriptors: number = 2 ** 31
  private mostServed = 0
  /** 0 for none. */
  private readonly maxclients: number
  private readonly proxy: { readonly backend: Backend }

  constructor(store: ConfigStore, proxy: Room['proxy']) {
    this.maxclients = store.number('maxclients')
    this.proxy = proxy
  }

  /** Before a server without trunks, each client takes two descriptors. */
  get capacity(): number {
    const fitting = Math.floor(this.descriptors / (this.proxy.backend.lacksTrunks ? 2 : 1))
    return Math.min(this.maxclients || fitting, fitting)
  }

  /** The most clients at this moment. */
  places(): number {
    const { sessions, waiting } = this.proxy.backend
    this.mostServed = Math.max(this.mostServed, sessions.size - waiting.size)
    return Math.min(this.capacity, this.maxclients || this.mostServed + NEWCOMERS_MAX)
  }

  /** Those that came before the primary showed that it has no trunks would wait for descriptors in vain. */
  tick(): void {
    const excess = this.proxy.backend.sessions.size - this.places()
    if (excess > 0)
      for (const session of [...this.proxy.backend.waiting].slice(-excess)) session.refused(FULL)
  }
}
