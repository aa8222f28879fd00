/**
 * What clients cost, by user, name and host. A connection only counts. Its counts go to its account once a
 * second and when it closes, so a request pays for no lookup, and short connections are not missed.
 */
import { NODE_USER } from '../../shared/acl/node-user.ts'
import { type Client, clientState } from '../../shared/client/client.ts'
import { isPeer } from '../../shared/client/peers.ts'

/** Further clients of a user share an account without a name and a host. */
const ACCOUNTS_MAX = 4096
const IDLE_MS = 600_000
const NAME_MAX = 64

/** Microseconds in commands, their calls, and the bytes received and sent. */
type Counts = [usec: number, calls: number, bytesIn: number, bytesOut: number]

export interface Account {
  readonly user: string
  readonly name: string
  readonly host: string
  readonly counts: Counts
  /** Wall-clock ms. */
  usedAt: number
}

export class Usage {
  readonly clients: Map<string, Account> = new Map()
  /** The sums by user, which outlast idle accounts. */
  readonly users: Map<string, Account> = new Map()
  private readonly billed = new WeakMap<Client, Counts>()

  bill(client: Client, now: number): void {
    const { user, usec, commandsRun, bytesIn, bytesOut } = client
    const before = this.billed.get(client)
    if ((before?.[1] ?? 0) === commandsRun && (before?.[3] ?? 0) === bytesOut) return
    if (user === NODE_USER || isPeer(client) || client.has(clientState.master | clientState.replica)) return
    const counts: Counts = [usec, commandsRun, bytesIn, bytesOut]
    const [name, host] = [client.name.slice(0, NAME_MAX), client.addr.slice(0, client.addr.lastIndexOf(':'))]
    const isKept = this.clients.size < ACCOUNTS_MAX || this.clients.has(`${user} ${name} ${host}`)
    const own = isKept ? open(this.clients, user, name, host) : open(this.clients, user)
    for (const account of [own, open(this.users, user)]) {
      account.usedAt = now
      for (let at = 0; at < counts.length; at++) account.counts[at]! += counts[at]! - (before?.[at] ?? 0)
    }
    if (!client.has(clientState.closed)) this.billed.set(client, counts)
  }

  /** @param isUser whether a user of that name exists */
  forget(now: number, isUser: (name: string) => boolean): void {
    for (const [key, { usedAt }] of this.clients) if (now - usedAt > IDLE_MS) this.clients.delete(key)
    for (const [key, { user }] of this.users) if (!isUser(user)) this.users.delete(key)
  }
}

function open(accounts: Map<string, Account>, user: string, name = '', host = ''): Account {
  const blank = (): Account => ({ user, name, host, counts: [0, 0, 0, 0], usedAt: 0 })
  return accounts.getOrInsertComputed(`${user} ${name} ${host}`, blank)
}
