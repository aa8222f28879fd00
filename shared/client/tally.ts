/** The clients in the states that INFO counts. They report their changes, so that INFO need not walk them. */
import { type Client, clientState, type StateWatcher, WAITING } from './client.ts'
import { isSentinel } from './peers.ts'

export class Tally implements StateWatcher {
  waiting = 0
  subscribed = 0
  /** The sum of `Client.keptBytes`. */
  keptBytes = 0
  /** With the monitors. */
  readonly replicas = new Set<Client>()
  /** Those with a sentinel's name. */
  readonly sentinels = new Set<Client>()

  changed(client: Client, before: number, after: number): void {
    this.waiting += step(WAITING, before, after)
    this.subscribed += step(clientState.subscribed, before, after)
    if ((after & clientState.replica) !== 0) this.replicas.add(client)
    else if ((before & clientState.replica) !== 0) this.replicas.delete(client)
  }

  renamed(client: Client): void {
    if (isSentinel(client)) this.sentinels.add(client)
    else this.sentinels.delete(client)
  }

  kept(bytes: number): void {
    this.keptBytes += bytes
  }

  add(client: Client): void {
    client.watcher = this
    this.kept(client.keptBytes)
  }

  remove(client: Client): void {
    if (client.watcher !== this) return
    client.watcher = null
    this.kept(-client.keptBytes)
    this.changed(client, client.state, 0)
    this.sentinels.delete(client)
  }
}

/** 1 if the first of `bits` was set, -1 if the last was cleared, else 0. */
function step(bits: number, before: number, after: number): number {
  return Number((after & bits) !== 0) - Number((before & bits) !== 0)
}
