/**
 * The subscriptions to channels, patterns and shard channels. Names are texts of one character per byte
 * (latin1). A message is encoded once for all receivers: RESP2 and RESP3 differ only in its first byte.
 *
 * Departs from Redis: subscribers receive a message in the order in which they subscribed; in Redis in the
 * order of a hash table.
 */
import { matchGlob } from '../bytes/glob.ts'
import { digits, writeInteger } from '../bytes/integer.ts'
import { latin1, latin1Bytes } from '../bytes/text.ts'
import {
  type Client,
  clientState,
  type MessageKind,
  NAME_COST,
  type ProxiedClient,
} from '../client/client.ts'
import type { Clients } from '../client/clients.ts'
import { HELLO_CHANNEL } from '../replication/hello.ts'

type Pattern = { name: string; bytes: Uint8Array; subscribers: Set<Client> }

/** What PUBSUB reports of the subscriptions to channels and patterns. */
interface Audience {
  numsub(channel: string): number
  numpat(): number
  channelNames(): ReadonlyMap<string, unknown>
}

/** The subscribers at another node. */
export interface CountedAudience extends Audience {
  /** What PUBLISH returns. */
  receivers(channel: string): number
}

export class PubSub implements Audience {
  /** The calls of PUBLISH on the sentinels' channel. */
  hellos = 0
  /** Parts of this process that also receive the messages of a channel; they do not count as subscribers. */
  private readonly listeners = new Map<string, (message: Uint8Array) => void>()
  private readonly clients: Clients
  private readonly channels = new Map<string, Set<Client>>()
  private readonly patterns = new Map<string, Pattern>()
  private readonly shardChannels = new Map<string, Set<Client>>()

  constructor(clients: Clients) {
    this.clients = clients
  }

  /** Adds a listener, beside any earlier one. */
  listen(channel: string, hear: (message: Uint8Array) => void): void {
    const earlier = this.listeners.get(channel)
    this.listeners.set(channel, message => {
      earlier?.(message)
      hear(message)
    })
  }

  subscribe(client: Client, channel: string): void {
    keep(client, (client.channels ??= new Set()), channel)
    listen(this.channels, client, channel)
  }

  unsubscribe(client: Client, channel: string): void {
    if (client.channels?.delete(channel)) silence(this.channels, client, channel)
    settle(client)
  }

  psubscribe(client: Client, pattern: string): void {
    keep(client, (client.patterns ??= new Set()), pattern)
    client.set(clientState.subscribed)
    const known = this.patterns.get(pattern)
    if (known !== undefined) known.subscribers.add(client)
    else {
      const bytes = latin1Bytes(pattern)
      this.patterns.set(pattern, { name: pattern, bytes, subscribers: new Set([client]) })
    }
  }

  punsubscribe(client: Client, pattern: string): void {
    if (client.patterns?.delete(pattern)) this.forget(client, pattern)
    settle(client)
  }

  ssubscribe(client: Client, channel: string): void {
    keep(client, (client.shardChannels ??= new Set()), channel)
    listen(this.shardChannels, client, channel)
  }

  sunsubscribe(client: Client, channel: string): void {
    if (client.shardChannels?.delete(channel)) silence(this.shardChannels, client, channel)
    settle(client)
  }

  /** Removes all subscriptions of a client that disconnected or sent RESET. */
  drop(client: Client): void {
    for (const channel of client.channels ?? []) silence(this.channels, client, channel)
    for (const pattern of client.patterns ?? []) this.forget(client, pattern)
    for (const channel of client.shardChannels ?? []) silence(this.shardChannels, client, channel)
    client.channels = null
    client.patterns = null
    client.shardChannels = null
    client.clear(clientState.subscribed)
  }

  /**
   * Sends a message to the channel's subscribers, then to those of each matching pattern; returns the number
   * of receivers.
   */
  publish(channel: Uint8Array, message: Uint8Array, kind: MessageKind = 'plain'): number {
    let receivers = 0
    const name = latin1(channel)
    this.listeners.get(name)?.(message)
    const subscribers = this.channels.get(name)
    if (subscribers !== undefined) {
      this.deliver(subscribers, [MESSAGE, channel, message], kind)
      receivers += subscribers.size
    }
    let matching: Pattern[] | null = null
    for (const pattern of this.patterns.values()) {
      const glob = pattern.bytes
      if (!matchGlob(glob, 0, glob.length, channel, 0, channel.length, false)) continue
      if (matching === null) matching = [pattern]
      else matching.push(pattern)
    }
    if (matching === null) return receivers
    if (isCounted(kind) && matching.length > 1) matching.sort((a, b) => (a.name < b.name ? -1 : 1))
    for (const pattern of matching) {
      const readers = name === HELLO_CHANNEL ? withoutProxied(pattern.subscribers) : pattern.subscribers
      this.deliver(readers, [PMESSAGE, pattern.bytes, channel, message], kind)
      receivers += readers.size
    }
    return receivers
  }

  /** Sends a message to the subscribers of a shard channel; returns their number. */
  spublish(channel: Uint8Array, message: Uint8Array, kind: MessageKind = 'plain'): number {
    const subscribers = this.shardChannels.get(latin1(channel))
    if (subscribers === undefined) return 0
    this.deliver(subscribers, [SMESSAGE, channel, message], kind)
    return subscribers.size
  }

  /** Number of clients subscribed to a channel itself, not through patterns. */
  numsub(channel: string): number {
    return this.channels.get(channel)?.size ?? 0
  }

  shardNumsub(channel: string): number {
    return this.shardChannels.get(channel)?.size ?? 0
  }

  /** Number of different patterns. */
  numpat(): number {
    return this.patterns.size
  }

  /** Channels with subscribers, for INFO and PUBSUB CHANNELS. */
  channelNames(): ReadonlyMap<string, ReadonlySet<Client>> {
    return this.channels
  }

  shardChannelNames(): ReadonlyMap<string, ReadonlySet<Client>> {
    return this.shardChannels
  }

  private forget(client: Client, pattern: string): void {
    client.keep(-NAME_COST - pattern.length)
    const known = this.patterns.get(pattern)
    known?.subscribers.delete(client)
    if (known?.subscribers.size === 0) this.patterns.delete(pattern)
  }

  /** Sends one client a message that was published earlier. */
  send(client: Client, parts: Uint8Array[]): void {
    const bytes = encodeArray(parts)
    if (client.resp3) bytes[0] = PUSH
    this.clients.queue(client, bytes)
  }

  private deliver(subscribers: Set<Client>, parts: Uint8Array[], kind: MessageKind): void {
    const bytes = encodeArray(parts)
    const share = this.clients.shareOf(bytes, subscribers.size)
    for (const client of subscribers) {
      const { link } = client
      if (link === null ? isCopy(kind) : !admits(link, kind)) continue
      bytes[0] = client.resp3 ? PUSH : ARRAY
      if (share === null) this.clients.queue(client, bytes)
      else this.clients.queueShared(client, bytes, share)
    }
  }
}

function isCopy(kind: MessageKind): boolean {
  return kind === 'copy' || kind === 'unnumbered copy' || kind === 'notification copy'
}

/** Whether a proxy counts it. */
export function isCounted(kind: MessageKind): boolean {
  return kind === 'numbered' || kind === 'copy' || kind === 'notification copy'
}

function admits(link: ProxiedClient, kind: MessageKind): boolean {
  return (!link.isMirror || kind.includes('notification')) && link.feed.admits(kind)
}

const ARRAY = 0x2a
const BULK = 0x24
const PUSH = 0x3e
export const MESSAGE: Uint8Array = Buffer.from('message')
export const PMESSAGE: Uint8Array = Buffer.from('pmessage')
export const SMESSAGE: Uint8Array = Buffer.from('smessage')

/** At the URL, a pattern does not match the sentinels' channel. */
function withoutProxied(clients: Set<Client>): Set<Client> {
  return new Set(clients.values().filter(({ link }) => link === null))
}

function keep(client: Client, names: Set<string>, name: string): void {
  if (!names.has(name)) client.keep(NAME_COST + name.length)
  names.add(name)
}

function listen(map: Map<string, Set<Client>>, client: Client, channel: string): void {
  client.set(clientState.subscribed)
  const subscribers = map.get(channel)
  if (subscribers !== undefined) subscribers.add(client)
  else map.set(channel, new Set([client]))
}

function silence(map: Map<string, Set<Client>>, client: Client, channel: string): void {
  client.keep(-NAME_COST - channel.length)
  const subscribers = map.get(channel)
  subscribers?.delete(client)
  if (subscribers?.size === 0) map.delete(channel)
}

/** A client without subscriptions becomes an ordinary one again. */
function settle(client: Client): void {
  if (client.subscriptions() + (client.shardChannels?.size ?? 0) === 0) client.clear(clientState.subscribed)
}

/** Allocating a buffer would take longer than publishing a short message. */
const scratch = new Uint8Array(8192)

/** A RESP array of up to nine bulk strings, valid until the next call. */
function encodeArray(parts: Uint8Array[]): Uint8Array {
  let size = 4
  for (const { length } of parts) size += digits(length) + length + 5
  const bytes = size <= scratch.length ? scratch.subarray(0, size) : Buffer.allocUnsafeSlow(size)
  let at = writeHead(bytes, 0, ARRAY, parts.length)
  for (const part of parts) {
    at = writeHead(bytes, at, BULK, part.length)
    bytes.set(part, at)
    at = endLine(bytes, at + part.length)
  }
  return bytes
}

function writeHead(bytes: Uint8Array, at: number, type: number, count: number): number {
  bytes[at] = type
  return endLine(bytes, writeInteger(bytes, at + 1, count))
}

function endLine(bytes: Uint8Array, at: number): number {
  bytes[at] = 13
  bytes[at + 1] = 10
  return at + 2
}
