/** Keeps the Services of the primary and the replicas in step with the role of this pod's server. */
import { subscribe } from 'node:diagnostics_channel'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Peer } from '../../shared/io/net/conversation.ts'
import {
  DEMOTION_CHANNEL,
  type DemotionNews,
  ROLE_CHANNEL,
  type RoleNews,
} from '../../shared/io/process/role-news.ts'
import { SERVING_CHANNEL, type ServingNews } from '../../shared/io/process/serving-news.ts'
import { Api } from './api.ts'
import type { Endpoints } from './endpoints.ts'
import { answers, FormerPrimary } from './former-primary.ts'
import { isOutside } from './last-primary.ts'
import { type Pod, required } from './pod.ts'
import { RoleLabel } from './role-label.ts'
import { awaitSuccessor } from './succession.ts'

export function followRole(
  env: NodeJS.ProcessEnv,
  pod: Pod,
  endpoints: Endpoints | null,
  log: (text: string) => void,
): void {
  const api = new Api(env)
  const label = required(env, 'HOLDFAST_ROLE_LABEL')
  const primaryService = env.HOLDFAST_PRIMARY_DOMAIN ?? ''
  let follows: Peer | null = null
  let waits = 0
  const replaced = async (): Promise<void> => {
    // The news of the role may come after that of the demotion.
    await sleep(0)
    if (endpoints === null) return
    waits++
    await awaitSuccessor(endpoints, primaryService, () => follows)
    waits--
  }
  const own = new RoleLabel({
    label,
    setLabel: (name, value) => api.label(pod.namespace, pod.name, name, value),
    replaced,
    sleep,
    log,
  })
  const former = new FormerPrimary(pod, {
    takeLabel: name => api.label(pod.namespace, name, label, null),
    // One that is shutting down has closed its other ports.
    answers: ({ host, port }) =>
      answers({ host, port: Number(env.HOLDFAST_PRIMARY_PORT ?? port) }, pod.secure),
    sleep,
    log,
  })
  subscribe(ROLE_CHANNEL, message => {
    const news = message as RoleNews
    follows = news.follows
    // Each pod relays the primary's Service to a primary outside.
    own.hear(isOutside(follows) ? 'primary' : news.role)
    former.hear(news)
  })
  subscribe(DEMOTION_CHANNEL, news => {
    ;(news as DemotionNews).replaced = replaced()
  })
  // kube-proxy uses a pod that is being deleted only while its readiness probe succeeds.
  subscribe(SERVING_CHANNEL, news => {
    if (waits > 0) (news as ServingNews).need = 'it relays until its successor is in the Service'
  })
}
