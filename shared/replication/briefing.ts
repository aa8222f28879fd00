/**
 * What a proxy and a sentinel with a `deployment-id` tell each other in SENTINEL PROXY, and what a proxy
 * tells the nodes of a cluster.
 */

import { membersOf } from './deployment.ts'
import {
  address,
  count,
  flag,
  listOf,
  matching,
  oneOf,
  optional,
  parsed,
  port,
  readerOf,
  record,
  word,
} from './schema.ts'
import type { SiteRecord } from './sites.ts'

export const PROXY_REPORTS = ['ok', 'unready', 'gone'] as const
export type ProxyReport = (typeof PROXY_REPORTS)[number]

/** `old` is valid until a rotation is finished; `refused` lasts only as long as the connection. */
const PROXY_LOGINS = ['current', 'old', 'refused'] as const
export type ProxyLogin = (typeof PROXY_LOGINS)[number]

/** The last argument of a report, as JSON, for a sentinel that `takesDetails`. */
export interface ProxyDetails {
  /** Each start of the process has another. */
  readonly runId: string
  readonly clients: number
  /** The most clients that its own `maxclients` and its limit on open files allow. */
  readonly capacity: number
  readonly version?: string | undefined
  readonly machine?: string | undefined
  readonly zone?: string | undefined
  /** For applications. */
  readonly url?: string | undefined
  /** What it finds wrong with its certificates: the code of a condition, a space, and the detail. */
  readonly certificate?: string | undefined
}

const details = record({
  runId: word,
  clients: count,
  capacity: count,
  version: optional(word),
  machine: optional(word),
  zone: optional(word),
  url: optional(word),
  certificate: optional(matching(/^[ -~]{1,200}$/)),
})

export const readProxyDetails: (json: string) => ProxyDetails | null = readerOf(details)

/** The argument of PROXY SHARDS. */
export interface ShardProxy extends ProxyDetails {
  readonly host: string
  readonly port: number
  readonly state: ProxyReport
  /** It has `logins-from`. */
  readonly borrowsLogin: boolean
  readonly isDrained: boolean
}

/** A row of PROXY LIST. */
export interface HeardProxy extends ShardProxy {
  /** It is connected, and still asks. */
  readonly isWatching: boolean
  /** Of its last word. */
  readonly ageMs: number
  readonly login: ProxyLogin
}

const placed = record({ host: word, port, state: oneOf(PROXY_REPORTS), borrowsLogin: flag, isDrained: flag })
const heard = record({ isWatching: flag, ageMs: count, login: oneOf(PROXY_LOGINS) })

export function readShardProxy(json: string): ShardProxy | null {
  return parsed(json, value => details(value) && placed(value))
}

export function readHeardProxy(json: string): HeardProxy | null {
  return parsed(json, value => details(value) && placed(value) && heard(value))
}

/** The other site of a pair. */
export interface Partner {
  /** Its `deployment-id`. */
  readonly id: string
  readonly sentinels: readonly { readonly host: string; readonly port: number }[]
}

/** From the latest record of the sites that the sentinel has seen. */
export interface SiteBriefing {
  readonly id: string
  readonly epoch: number
  readonly origin: string
  /** The primary is one of its own site. */
  readonly isActive: boolean
  /** None after SITE DETACH. */
  readonly partner?: Partner | undefined
  /** Why no primary takes this site's clients: it is detached, or that waits for word from the other site. */
  readonly halt?: 'detached' | 'waiting' | undefined
}

/** The reply, as JSON. */
export interface Briefing {
  /** The sentinel's own. */
  readonly id: string
  /** Those of its record; 0 without one. */
  readonly generation: number
  readonly version: number
  /** False if the primary that it names may not have the deployment's data. */
  readonly vouches: boolean
  /** The record says so of this proxy. */
  readonly drained: boolean
  /** All that it counts, at their present addresses. An unknown ID is ''. */
  readonly sentinels: readonly { readonly host: string; readonly port: number; readonly id: string }[]
  readonly site?: SiteBriefing | undefined
  /** Release 0.5.0 refuses a report that has them. */
  readonly takesDetails?: boolean
}

const briefing = record({
  id: word,
  generation: count,
  version: count,
  vouches: flag,
  drained: flag,
  takesDetails: optional(flag),
  sentinels: listOf(record({ host: word, port, id: word })),
  site: optional(
    record({
      id: word,
      epoch: count,
      origin: word,
      isActive: flag,
      partner: optional(record({ id: word, sentinels: listOf(address) })),
      halt: optional(word),
    }),
  ),
})

/** The other site for the deployment `id`, if the record pairs it with one. */
export function partnerOf({ active, standby }: SiteRecord, id: string): Partner | undefined {
  const other = active.id === id ? standby : standby?.id === id ? active : null
  if (other === null) return undefined
  return { id: other.id, sentinels: membersOf(other, 'sentinel').map(({ host, port }) => ({ host, port })) }
}

/** Above 0 if `a` is of a later site epoch, as in `compareEpochs`. None is the earliest. */
export function compareSites(a: SiteBriefing | undefined, b: SiteBriefing | undefined): number {
  if (a === undefined || b === undefined) return Number(a !== undefined) - Number(b !== undefined)
  return a.epoch - b.epoch || Number(a.origin > b.origin) - Number(a.origin < b.origin)
}

export const readBriefing: (reply: unknown) => Briefing | null = readerOf(briefing)
