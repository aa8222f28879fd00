/** How the chart's pods log in when they use the operations of the tools. */
import type { Peer } from '../../shared/io/net/conversation.ts'
import { bareTarget, type Target } from '../tools/connect/target.ts'
import { readSecret, readSecure } from './pod.ts'

const ANSWER_WITHIN_MS = 5000

/** Reads the Secrets anew, because the kubelet renews their files. */
export function targetOf(env: NodeJS.ProcessEnv, addresses: readonly Peer[]): Target {
  const password = readSecret(env, 'HOLDFAST_PASSWORD_FILE')
  return {
    ...bareTarget(addresses),
    logins: {
      url: undefined,
      server: password === '' ? undefined : { user: env.HOLDFAST_SERVER_USER ?? '', password },
      sentinel: password === '' ? undefined : { user: '', password },
    },
    tls: readSecure(env),
    timeoutMs: ANSWER_WITHIN_MS,
    patienceMs: ANSWER_WITHIN_MS,
  }
}
