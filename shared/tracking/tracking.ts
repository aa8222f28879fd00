/**
 * Client-side caching (CLIENT TRACKING): informs a client once when a key that it read may have changed, or
 * of every change of keys with certain prefixes (BCAST). As in Redis, keys are names here, whatever their
 * database.
 *
 * A message is queued at once, so it precedes the reply to every later request; only those of BCAST are
 * collected until the end of the turn. Departs from Redis, where SWAPDB leaves clients with stale values:
 * here it counts as a flush.
 */
import type { Users } from '../acl/users.ts'
import { latin1Bytes } from '../bytes/text.ts'
import { type Client, clientState, NAME_COST } from '../client/client.ts'
import type { Clients } from '../client/clients.ts'
import { type CommandEntry, flagBit } from '../command/entry.ts'
import { FoundKeys } from '../command/found-keys.ts'
import type { Args } from '../resp/args.ts'
import { invalidation, messageOf, NO_KEYS, redirectionBroken } from './messages.ts'
import type { TrackingMode } from './tracking-mode.ts'

/** Keys with a prefix that changed in this turn (latin1), each with the client that changed it last. */
type Changes = Map<string, Client | null>

/** When the table is made smaller, that goes in steps, so that nobody waits for it. */
const FORGOTTEN_PER_TURN = 1000

const found = new FoundKeys()

export class Tracking {
  /** Called with whether any client needs to know of changes. */
  onWanted: (any: boolean) => void = () => {}
  /** Whether the keys of a request can be remembered. If not, clients hear that all keys have changed. */
  hasRoom: (args: Args) => boolean = () => true
  /** The memory of the keys that are remembered. */
  bytes = 0
  private keysMax = 0
  /** IDs of the clients that read each key (latin1); some may be disconnected. */
  private readonly readers = new Map<string, Set<number>>()
  /** The next keys to give up when there are too many, the first at the end; some may be gone already. */
  private oldest: string[] = []
  private readonly prefixes = new Map<string, Set<Client>>()
  private changes = new Map<string, Changes>()
  private readonly tracked = new Set<Client>()
  /** Open connections that have ever been tracked: keys that they read are known until these change. */
  private readonly known = new Set<Client>()
  private readonly clients: Clients

  constructor(clients: Clients) {
    this.clients = clients
  }

  /** tracking-table-max-keys: when there are more, the oldest keys are treated as changed; 0: no limit. */
  set most(keys: number) {
    this.keysMax = keys
    this.limit(FORGOTTEN_PER_TURN)
  }

  /** Number of clients that track changes. */
  get size(): number {
    return this.tracked.size
  }

  get keys(): number {
    return this.readers.size
  }

  get prefixCount(): number {
    return this.prefixes.size
  }

  /** Number of readers, summed over all keys. */
  items(): number {
    let items = 0
    for (const readers of this.readers.values()) items += readers.size
    return items
  }

  /** Enables tracking or changes its mode; prefixes are added to existing ones. */
  enable(client: Client, mode: TrackingMode): void {
    client.keep(bytesOf(mode) - bytesOf(client.tracking))
    client.tracking = mode
    client.set(clientState.tracking)
    this.tracked.add(client)
    this.known.add(client)
    this.clients.byId.get(mode.redirect)?.link?.bind()
    for (const prefix of mode.prefixes) {
      const hearing = this.prefixes.get(prefix)
      if (hearing === undefined) this.prefixes.set(prefix, new Set([client]))
      else hearing.add(client)
    }
    this.onWanted(true)
  }

  /** What the client has read is removed only when it changes. */
  disable(client: Client): void {
    const mode = client.tracking
    if (mode === null) return
    for (const prefix of mode.prefixes) {
      const hearing = this.prefixes.get(prefix)
      hearing?.delete(client)
      if (hearing?.size === 0) this.prefixes.delete(prefix)
    }
    client.keep(-bytesOf(mode))
    client.tracking = null
    client.clear(clientState.tracking)
    this.tracked.delete(client)
  }

  /** A connection has ended. After the last one that was tracked, changes do not matter any more. */
  disconnected(client: Client): void {
    this.disable(client)
    if (!this.known.delete(client) || this.known.size > 0) return
    this.clear()
    this.onWanted(false)
  }

  /**
   * A command of the client has run, possibly in a script or a transaction: records the keys that it may have
   * read.
   */
  read(client: Client, entry: CommandEntry, args: Args): void {
    const mode = client.tracking!
    if (mode.broadcast || (entry.flags & flagBit.readonly) === 0) return
    if (entry.definition.group === 'scripting') return
    if ((mode.choice === 'optin' && !mode.caching) || (mode.choice === 'optout' && mode.caching)) return
    // If the table holds nothing, emptying it would make no room, and only this client has read anything.
    if (!this.hasRoom(args))
      return this.readers.size > 0 ? this.flushed() : this.send(client, NO_KEYS[client.resp3 ? 3 : 2])
    entry.keys.find(args, found)
    for (let i = 0; i < found.count; i++) this.remember(client, args.text(found.at[i]!))
  }

  private clear(): void {
    this.readers.clear()
    this.oldest = []
    this.bytes = 0
  }

  private remember(client: Client, key: string): void {
    const readers = this.readers.get(key)
    if (readers !== undefined) {
      readers.add(client.id)
      return
    }
    this.readers.set(key, new Set([client.id]))
    this.bytes += NAME_COST + key.length
    this.limit(1)
  }

  /** Takes the keys known longest for changed while there are too many, at most `count` of them. */
  private limit(count: number): void {
    if (this.keysMax === 0) return
    for (; count > 0 && this.readers.size > this.keysMax; count--) this.forget(this.takeOldest(), null)
  }

  /** A new iterator passes over all deleted entries of a Map, so each one collects many keys. */
  private takeOldest(): string {
    for (;;) {
      if (this.oldest.length === 0)
        this.oldest = this.readers.keys().take(FORGOTTEN_PER_TURN).toArray().reverse()
      const key = this.oldest.pop()!
      if (this.readers.has(key)) return key
    }
  }

  /**
   * Called before a new request of the client. CLIENT CACHING applies to the next one, however long that
   * waits, or to the transaction that it begins.
   */
  begins(client: Client): void {
    const last = client.lastCommand?.name
    if (client.has(clientState.multi) || last === 'client|caching') return
    // That was the proxy's request, not the client's.
    if (last === 'asking' && client.link !== null) return
    client.tracking!.caching = false
  }

  /** A key has changed; `byCommand` is false if it has expired or was evicted. */
  touch(key: string, byCommand: boolean): void {
    const running = this.clients.suspended ?? this.clients.current
    const writer = byCommand ? running : null
    for (const prefix of this.prefixes.keys()) {
      if (!key.startsWith(prefix)) continue
      const changes = this.changes.get(prefix)
      if (changes === undefined) this.changes.set(prefix, new Map([[key, writer]]))
      else changes.set(key, writer)
    }
    this.forget(key, running)
  }

  private forget(key: string, writer: Client | null): void {
    const readers = this.readers.get(key)
    if (readers === undefined) return
    this.readers.delete(key)
    this.bytes -= NAME_COST + key.length
    for (const id of readers) {
      const client = this.clients.byId.get(id)
      const mode = client?.tracking ?? null
      if (mode === null || mode.broadcast || (mode.noLoop && client === writer)) continue
      this.send(client!, listOf([key]))
    }
  }

  /** Databases were emptied, or hold other keys now: everything that was read has changed. */
  flushed(): void {
    this.clear()
    for (const client of this.tracked) this.send(client, NO_KEYS[client.resp3 ? 3 : 2])
  }

  /**
   * Ends a turn: informs clients of changes by prefix, one message for each, in the order of the bytes. Each
   * hears only of keys that its user may read.
   */
  broadcast(users: Users): void {
    this.limit(FORGOTTEN_PER_TURN)
    if (this.changes.size === 0) return
    const { changes } = this
    this.changes = new Map()
    for (const prefix of [...changes.keys()].sort()) {
      const writers = changes.get(prefix)!
      const keys = [...writers.keys()].sort()
      const all = listOf(keys)
      for (const client of this.prefixes.get(prefix) ?? []) {
        let told = client.tracking!.noLoop ? keys.filter(key => writers.get(key) !== client) : keys
        if (client.has(clientState.limited)) {
          const selectors = users.get(client.user)?.selectors ?? []
          told = told.filter(key => selectors.some(each => each.allowsKeyTo(latin1Bytes(key), 'read')))
        }
        if (told.length > 0) this.send(client, told.length === keys.length ? all : listOf(told))
      }
    }
  }

  /** Sends an encoded list of keys to a client, or to the connection that it chose. */
  private send(client: Client, list: Uint8Array): void {
    const { clients } = this
    const mode = client.tracking!
    const target = mode.redirect === 0 ? client : clients.byId.get(mode.redirect)
    if (target === undefined || target.has(clientState.closed)) {
      mode.broken = true
      if (client.resp3) clients.queue(client, redirectionBroken(mode.redirect), true)
    } else if (target.resp3 || (mode.redirect !== 0 && target.link?.isRouted)) {
      // Only the proxy before shards knows whether its client has subscribed, and makes a message of it.
      clients.queue(target, invalidation(list), true)
    } else if (mode.redirect !== 0 && target.has(clientState.subscribed))
      clients.queue(target, messageOf(list), true)
  }
}

function bytesOf(mode: TrackingMode | null): number {
  return (mode?.prefixes ?? []).reduce((sum, prefix) => sum + NAME_COST + prefix.length, 0)
}

function listOf(keys: readonly string[]): Uint8Array {
  const bulks = keys.map(key => `$${key.length}\r\n${key}\r\n`)
  return latin1Bytes(`*${keys.length}\r\n${bulks.join('')}`)
}
