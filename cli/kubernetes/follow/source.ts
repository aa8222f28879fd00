/** What a release follows until the takeover, a server or sentinels: the chart's values `follow`. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { type ConnectionOptions, checkServerIdentity } from 'node:tls'
import type { Peer } from '../../../shared/io/net/conversation.ts'
import { type Credentials, peerOf, readSecret, required, TLS_FILES } from '../pod.ts'

export interface Source extends Peer, Required<Pick<Credentials, 'password' | 'serverUser' | 'secure'>> {
  /** These two are '' unless they are given. */
  readonly primaryName: string
  readonly sentinelPassword: string
}

/** Its Secrets may be deleted after the takeover, so only a pod that follows calls this. */
export function readSource(env: NodeJS.ProcessEnv): Source {
  const peer = peerOf(required(env, 'HOLDFAST_FOLLOW'), 'HOLDFAST_FOLLOW')
  const secret = (variable: string, key: string): string => {
    if (!env[variable] || existsSync(env[variable])) return readSecret(env, variable)
    throw new Error(`the Secret follow.existingSecret is missing, or lacks the key ${key}`)
  }
  return {
    ...peer,
    serverUser: env.HOLDFAST_FOLLOW_USER ?? '',
    password: secret('HOLDFAST_FOLLOW_PASSWORD_FILE', 'follow.secretKey'),
    primaryName: env.HOLDFAST_FOLLOW_PRIMARY_NAME ?? '',
    sentinelPassword: secret('HOLDFAST_FOLLOW_SENTINEL_PASSWORD_FILE', 'follow.sentinelSecretKey'),
    secure: readSecure(env),
  }
}

function readSecure(env: NodeJS.ProcessEnv): ConnectionOptions | null {
  const { HOLDFAST_FOLLOW_TLS_NAME: name, HOLDFAST_FOLLOW_TLS_FOLDER: directory } = env
  if (!name) return null
  const secure: ConnectionOptions = { checkServerIdentity: (_, shown) => checkServerIdentity(name, shown) }
  if (!directory) return secure
  for (const option of ['ca', 'cert', 'key'] as const) {
    const path = join(directory, TLS_FILES[option])
    if (existsSync(path)) secure[option] = readFileSync(path)
  }
  if (secure.ca || secure.cert) return secure
  throw new Error('the Secret follow.tls.existingSecret is missing, or has neither ca.crt nor tls.crt')
}
