/** What a proxy and a sentinel with a `deployment-id` tell each other in SENTINEL PROXY. */
import { count, flag, listOf, parsed, port, record, word } from './schema.ts'

export const PROXY_REPORTS = ['ok', 'unready', 'gone'] as const
export type ProxyReport = (typeof PROXY_REPORTS)[number]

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
}

const briefing = record({
  id: word,
  generation: count,
  version: count,
  vouches: flag,
  drained: flag,
  sentinels: listOf(record({ host: word, port, id: word })),
})

export function readBriefing(reply: unknown): Briefing | null {
  return typeof reply === 'string' ? parsed(reply, briefing) : null
}
