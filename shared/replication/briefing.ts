/**
 * What a proxy and a sentinel with a `deployment-id` tell each other in SENTINEL PROXY, and what a proxy
 * tells the nodes of a cluster.
 */

import { membersOf } from './deployment.ts'
import {
  address,
  assumed,
  count,
  flag,
  type Infer,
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

/** The last argument of a report, as JSON. */
const proxyDetails = record({
  /** Each start of the process has another. */
  runId: word,
  clients: count,
  /** The most clients that its own `maxclients` and its limit on open files allow. */
  capacity: count,
  version: optional(word),
  machine: optional(word),
  zone: optional(word),
  /** For applications. */
  url: optional(word),
  /** What it finds wrong with its certificates: the code of a condition, a space, and the detail. */
  certificate: optional(matching(/^[ -~]{1,200}$/)),
})
export interface ProxyDetails extends Infer<typeof proxyDetails> {}

export const readProxyDetails: (json: string) => ProxyDetails | null = readerOf(proxyDetails)

/** The argument of PROXY SHARDS. */
const shardProxy = record({
  ...proxyDetails.fields,
  host: word,
  port,
  state: oneOf(PROXY_REPORTS),
  /** It has `logins-from`. */
  borrowsLogin: flag,
  isDrained: flag,
  /** Since its start: all requests, and those that have waited only for `pipeline-order connection`. */
  requests: optional(count),
  orderWaits: optional(count),
  /** Those of its clients that have a subscription. */
  subscribers: optional(count),
})
export interface ShardProxy extends Infer<typeof shardProxy> {}

/** A row of PROXY LIST. */
const heardProxy = record({
  ...shardProxy.fields,
  /** It is connected, and still asks. */
  isWatching: flag,
  /** Of its last word. */
  ageMs: count,
  login: oneOf(PROXY_LOGINS),
})
export interface HeardProxy extends Infer<typeof heardProxy> {}

export function readShardProxy(json: string): ShardProxy | null {
  return parsed(json, shardProxy)
}

export function readHeardProxy(json: string): HeardProxy | null {
  return parsed(json, heardProxy)
}

/** The other site of a pair. */
const partner = record({
  /** Its `deployment-id`. */
  id: word,
  sentinels: listOf(address),
})
export interface Partner extends Infer<typeof partner> {}

/** From the latest record of the sites that the sentinel has seen. */
const siteBriefing = record({
  id: word,
  epoch: count,
  origin: word,
  /** The primary is one of its own site. */
  isActive: flag,
  /** None after SITE DETACH. */
  partner: optional(partner),
  /** Why no primary takes this site's clients: it is detached, or that waits for word from the other site. */
  halt: optional(assumed<'detached' | 'waiting'>(word)),
})
export interface SiteBriefing extends Infer<typeof siteBriefing> {}

/** The reply, as JSON. */
const briefing = record({
  /** The sentinel's own. */
  id: word,
  /** Those of its record; 0 without one. */
  generation: count,
  version: count,
  /** False if the primary that it names may not have the deployment's data. */
  vouches: flag,
  /** The primary that it names has last said that it leads its sync set. */
  leads: flag,
  /** The record says so of this proxy. */
  drained: flag,
  /** All that it counts, at their present addresses. An unknown ID is ''. */
  sentinels: listOf(record({ host: word, port, id: word })),
  site: optional(siteBriefing),
  /** Only proxies of 0.7.0 read it, and send no details without it. */
  takesDetails: optional(flag),
})
export interface Briefing extends Infer<typeof briefing> {}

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
