/**
 * Keys that clients watch (WATCH): when such a key changes, the client's next EXEC is refused. A watched key
 * that expires has changed. A key that had already expired when WATCH came is watched as a missing key: its
 * deletion is no change.
 *
 * While any key is watched, every change looks here, so keys are found by their hash and stay bytes.
 */
import { hashBytes } from '../../shared/bytes/hash.ts'
import { copyOf, equalBytes, latin1 } from '../../shared/bytes/text.ts'
import { type Client, clientState, NAME_COST } from '../../shared/client/client.ts'
import type { KeyEvents, KeyWatch, Presence } from '../keyspace/key-events.ts'

/** The current value under a key. */
type LookAt = (db: number, key: Uint8Array) => Presence

interface WatchedKey {
  readonly db: number
  readonly bytes: Uint8Array
  readonly hash: number
  /** Another key with the same hash. */
  other: WatchedKey | null
  first: Watch | null
}

/** One client's watch, in the list of those of its key. */
interface Watch {
  readonly client: Client
  readonly key: WatchedKey
  /** The key had already expired. */
  wasExpired: boolean
  previous: Watch | null
  next: Watch | null
}

/** A hash that V8 keeps as a small integer. */
const HASH_MASK = 0x3fffffff
const NONE: readonly Watch[] = []

const watchesOf = (client: Client): Watch[] | null => client.watched as Watch[] | null

export class Watches implements KeyWatch {
  /** Number of watched keys, and of clients that watch any. */
  size = 0
  clients = 0
  private readonly byHash = new Map<number, WatchedKey>()
  private readonly events: KeyEvents
  private readonly lookAt: LookAt

  constructor(events: KeyEvents, lookAt: LookAt) {
    this.events = events
    this.lookAt = lookAt
    events.watch = this
  }

  /** Watches the key `buf[off, off + len)`. */
  add(client: Client, db: number, buf: Uint8Array, off: number, len: number): void {
    const hash = hashBytes(buf, off, len) & HASH_MASK
    const key = this.find(hash, db, buf, off, len) ?? this.insert(hash, db, copyOf(buf, off, len))
    const own = watchesOf(client)
    if (own !== null && isWatchedBy(key, client, own)) return
    const wasExpired = this.lookAt(db, key.bytes) === 'expired'
    const watch: Watch = { client, key, wasExpired, previous: null, next: key.first }
    if (key.first !== null) key.first.previous = watch
    key.first = watch
    client.keep(NAME_COST + len)
    if (own !== null) own.push(watch)
    else {
      client.watched = [watch]
      this.clients++
    }
    this.events.setWatched(true)
  }

  drop(client: Client): void {
    const own = watchesOf(client)
    if (own === null) return
    for (const { key, previous, next } of own) {
      client.keep(-NAME_COST - key.bytes.length)
      if (next !== null) next.previous = previous
      if (previous !== null) previous.next = next
      else key.first = next
      if (key.first === null) this.remove(key)
    }
    client.watched = null
    this.clients--
    this.events.setWatched(this.size > 0)
  }

  /** Whether a key has expired since the client began to watch it. */
  anyExpired(client: Client): boolean {
    for (const { key, wasExpired } of watchesOf(client) ?? NONE) {
      if (!wasExpired && this.lookAt(key.db, key.bytes) === 'expired') return true
    }
    return false
  }

  /** See `KeyWatch`. */
  touch(db: number, buf: Uint8Array, off: number, len: number): void {
    const key = this.find(hashBytes(buf, off, len) & HASH_MASK, db, buf, off, len)
    if (key === null) return
    for (let watch = key.first; watch !== null; watch = watch.next) {
      if (watch.wasExpired && this.lookAt(db, key.bytes) === 'nothing') watch.wasExpired = false
      else watch.client.set(clientState.dirtyCas)
    }
  }

  /** See `KeyWatch`. */
  exchanged(a: number, b: number): void {
    this.replaceAll(a, key => this.lookAt(b, key))
    this.replaceAll(b, key => this.lookAt(a, key))
  }

  /** See `KeyWatch`. */
  replaced(db: number, will: (key: string) => Presence): void {
    this.replaceAll(db, key => will(latin1(key)))
  }

  private replaceAll(db: number, will: (key: Uint8Array) => Presence): void {
    for (const first of this.byHash.values()) {
      for (let key: WatchedKey | null = first; key !== null; key = key.other) {
        if (key.db === db) replace(key, this.lookAt(db, key.bytes), will(key.bytes))
      }
    }
  }

  private find(hash: number, db: number, buf: Uint8Array, off: number, len: number): WatchedKey | null {
    for (let key = this.byHash.get(hash) ?? null; key !== null; key = key.other) {
      if (key.db === db && equalBytes(key.bytes, 0, key.bytes.length, buf, off, len)) return key
    }
    return null
  }

  private insert(hash: number, db: number, bytes: Uint8Array): WatchedKey {
    const key = { db, bytes, hash, other: this.byHash.get(hash) ?? null, first: null }
    this.byHash.set(hash, key)
    this.size++
    return key
  }

  private remove(key: WatchedKey): void {
    this.size--
    let before = this.byHash.get(key.hash)!
    if (before !== key) {
      while (before.other !== key) before = before.other!
      before.other = key.other
    } else if (key.other === null) this.byHash.delete(key.hash)
    else this.byHash.set(key.hash, key.other)
  }
}

/** Walks both lists at once, so that the shorter one decides the time. */
function isWatchedBy(key: WatchedKey, client: Client, own: readonly Watch[]): boolean {
  for (let watch = key.first, i = 0; watch !== null && i < own.length; watch = watch.next, i++) {
    if (watch.client === client || own[i]!.key === key) return true
  }
  return false
}

function replace(key: WatchedKey, before: Presence, after: Presence): void {
  if (before === 'nothing' && after === 'nothing') return
  for (let watch = key.first; watch !== null; watch = watch.next) {
    if (watch.wasExpired && after !== 'live') watch.wasExpired = after === 'expired'
    else if (before === 'nothing' && after === 'expired') watch.wasExpired = true
    else watch.client.set(clientState.dirtyCas)
  }
}
