/** What has been measured on the servers, as `diagnose` takes it. Text from users is decoded as UTF-8. */
import type { Fields } from './fields.ts'

export interface SlowCall {
  /** Unix ms. */
  readonly at: number
  readonly usec: number
  /** Without its waits for a processor, if the server tells. */
  readonly ownUsec: number
  readonly words: readonly string[]
  /** Its address and name; '' if unknown or withheld. */
  readonly client: string
}

export interface HotKey {
  readonly key: string
  /** Of the calls (if the server counts them), time and traffic of its commands with keys; from 0 to 1. */
  readonly callShare: number | null
  readonly timeShare: number
  readonly trafficShare: number
}

/** What the connections of one user, name and host have cost during the sample, for each second. */
export interface Load {
  readonly user: string
  /** The host, and the name if there is one; '' for those beyond the server's limit. */
  readonly client: string
  /** The share of the time that the server spent in their commands. */
  readonly time: number
  readonly calls: number
  readonly bytesIn: number
  readonly bytesOut: number
}

export interface BigKey {
  readonly db: number
  readonly key: string
  readonly type: string
  readonly bytes: number
}

export interface Prefix {
  /** Up to the first colon; '' for keys without one. */
  readonly prefix: string
  keys: number
  bytes: number
}

/** Of the keys of one shard, as far as they were scanned. */
export interface KeyScan {
  isComplete: boolean
  keys: number
  bytes: number
  biggest: BigKey[]
  prefixes: Prefix[]
}

export interface Examination {
  /** host:port */
  readonly where: string
  /** INFO at the start of the sample and at its end. They are the same if it has answered only once. */
  readonly before: Fields
  info: Fields
  slow: SlowCall[]
  hot: HotKey[]
  loads?: Load[]
  scan: KeyScan | null
  /** What could not be measured, and why, as phrases. */
  readonly gaps: string[]
}

export interface Examinations {
  readonly servers: readonly Examination[]
  /** The servers that gave no INFO. */
  readonly silent: readonly { readonly where: string; readonly reason: string }[]
  /** Whether key names, arguments and clients were gathered. */
  readonly showsData: boolean
}

/** The first `most` in descending order of weight. */
export function heaviest<T>(all: Iterable<T>, weight: (each: T) => number, most = Infinity): T[] {
  return [...all].sort((a, b) => weight(b) - weight(a)).slice(0, most)
}

export function addPrefix(sums: Map<string, Prefix>, { prefix, keys, bytes }: Prefix): void {
  const sum = sums.getOrInsert(prefix, { prefix, keys: 0, bytes: 0 })
  sum.keys += keys
  sum.bytes += bytes
}
