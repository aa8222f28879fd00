/**
 * Lets other code in the process object before /servingz says yes, on a channel of node:diagnostics_channel:
 * the program of a pod (kubernetes/arrival.ts) is a bundle of its own, and shares no module with the server.
 */
import { channel } from 'node:diagnostics_channel'
import type { Readiness } from '../../info/readiness.ts'

export const SERVING_CHANNEL = 'holdfast.serving'

export interface ServingNews {
  /** As in Readiness. */
  readonly role: string
  /** Set by a subscriber: why the process should not get clients yet. */
  objection: string | null
}

const servings = channel(SERVING_CHANNEL)

export function withObjections(serving: Readiness): Readiness {
  if (!serving.ready) return serving
  const news: ServingNews = { role: serving.role, objection: null }
  servings.publish(news)
  return news.objection === null ? serving : { ...serving, ready: false, reason: news.objection }
}
