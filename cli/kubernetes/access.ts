/** How the chart's pods log in when they use the operations of the tools. */
import { join } from 'node:path'
import type { Peer } from '../../shared/io/net/conversation.ts'
import { bareTarget, type Target } from '../core/connect/target.ts'
import type { TargetFlags } from '../core/flags/flags.ts'
import {
  nodeSecretOf,
  peerOf,
  readCredentials,
  readSecret,
  readSentinels,
  required,
  TLS_FILES,
} from './pod.ts'

const ANSWER_WITHIN_MS = 5000

/** Reads the Secrets anew, because the kubelet renews their files. */
export function targetOf(env: NodeJS.ProcessEnv, addresses: readonly Peer[]): Target {
  const credentials = readCredentials(env)
  const { password, serverUser: user = '', secure, encryptsLinks } = credentials
  return {
    ...bareTarget(addresses),
    logins: {
      url: undefined,
      server: password === '' ? undefined : { user, password: nodeSecretOf(credentials) },
      sentinel: password === '' ? undefined : { user: '', password },
    },
    tls: secure,
    isEncrypted: encryptsLinks,
    timeoutMs: ANSWER_WITHIN_MS,
    patienceMs: ANSWER_WITHIN_MS,
  }
}

/** The release, by its sentinels or by any node of its cluster. */
export function releaseTarget(env: NodeJS.ProcessEnv): Target {
  const service = env.HOLDFAST_CLUSTER_SERVICE
  if (service) return targetOf(env, [peerOf(service, 'HOLDFAST_CLUSTER_SERVICE')])
  const { sentinels, primaryName } = readSentinels(env)
  return { ...targetOf(env, sentinels), name: primaryName, sentinels: true }
}

/** The release, as an operator would name it to a tool. */
export function targetFlagsOf(env: NodeJS.ProcessEnv): TargetFlags {
  const password = readSecret(env, 'HOLDFAST_PASSWORD_FILE')
  const nodeSeed = readSecret(env, 'HOLDFAST_NODE_SEED_FILE')
  const { HOLDFAST_TLS_FOLDER: tls, HOLDFAST_CLUSTER_SERVICE: url } = env
  return {
    ...(url ? { url } : { sentinel: [required(env, 'HOLDFAST_SENTINELS')], sentinelPassword: password }),
    ...(tls && {
      cacert: join(tls, TLS_FILES.ca),
      cert: join(tls, TLS_FILES.cert),
      key: join(tls, TLS_FILES.key),
    }),
    user: env.HOLDFAST_SERVER_USER ?? '',
    password: nodeSecretOf({ password, nodeSeed }),
  }
}
