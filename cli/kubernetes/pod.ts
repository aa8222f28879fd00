/**
 * The settings that a pod gets from its environment, which the Helm chart sets (helm/holdfast/templates).
 * Everything that is the same for all pods is in the configuration that the chart mounts.
 */

import { createHmac, hash } from 'node:crypto'
import { existsSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { ConnectionOptions } from 'node:tls'
import { wordsOfUser } from '../../shared/acl/user-lines.ts'
import { trim, wordsOf } from '../../shared/bytes/ascii.ts'
import { saysNothing } from '../../shared/config/edited-text.ts'
import { quoteIfNeeded, splitArgs, utf8 } from '../../shared/config/split-args.ts'
import { readEdited } from '../../shared/io/disk/config-files.ts'
import type { Peer } from '../../shared/io/net/conversation.ts'

/** Files in a Secret for TLS, with cert-manager's names. */
export const TLS_FILES = { ca: 'ca.crt', cert: 'tls.crt', key: 'tls.key' } as const
/** Keys in the Secret with additional users. */
const USERS_KEYS = ['server.acl', 'sentinel.acl']

/** With which a pod logs in to the others. */
export interface Credentials {
  /** '' for none. */
  readonly password: string
  /** As whom it logs in to servers; '' or missing for `default`. */
  readonly serverUser?: string
  /** Missing or '' if the nodes log in to servers with the password itself; see `nodeSecretOf`. */
  readonly nodeSeed?: string
  /** Null without TLS. */
  readonly secure: ConnectionOptions | null
  /** Whether links without TLS are encrypted by a key. */
  readonly encryptsLinks?: boolean
}

/** What the pods of both modes have. */
export interface OwnPod extends Credentials {
  /** `holdfast-0`: the name, which does not change when the pod moves to another node. */
  readonly name: string
  readonly namespace: string
  /** The name by which all others reach the pod, whatever its address: below its headless service. */
  readonly host: string
  readonly port: number
  /** '' or missing for none. */
  readonly deploymentId?: string
  /** Addresses to listen on, in the format of `bind`. */
  readonly bind: string
  /** The mounted configuration, which is read-only for this program. */
  readonly configPath: string
  /** Mount point of the volume. */
  readonly dataDirectory: string
  /** During a rotation, all that it must take, the oldest first. */
  readonly passwords?: readonly string[]
  /** Directory of `TLS_FILES`; '' without TLS. */
  readonly tlsDirectory: string
  /** The token of the control plane; '' for none. */
  readonly controlToken: string
  /** The URL of `journal-webhook`. */
  readonly webhook?: string
  /** The directives that name the Secrets of the backups, with their paths; '' for none. */
  readonly backupFiles?: Readonly<Record<string, string>>
  /** Additional users, as lines of an ACL file. */
  readonly users: readonly string[]
}

/** A server or a sentinel of the mode with sentinels. */
export interface Pod extends OwnPod {
  /** The name under which the sentinels monitor the set. */
  readonly primaryName: string
  /** All sentinels of the set. */
  readonly sentinels: readonly Peer[]
}

/** What is needed to talk to the sentinels of a set. */
export type Sentinels = Credentials & Pick<Pod, 'primaryName' | 'sentinels'>

/** @throws an Error that names the variable when one is missing or invalid */
export function readPod(env: NodeJS.ProcessEnv): Pod {
  return { ...readOwnPod(env), ...readSentinels(env) }
}

export function readOwnPod(env: NodeJS.ProcessEnv): OwnPod {
  const name = required(env, 'POD_NAME')
  return {
    name,
    namespace: required(env, 'POD_NAMESPACE'),
    host: `${name}.${required(env, 'HOLDFAST_DOMAIN')}`,
    port: portOf(required(env, 'HOLDFAST_PORT'), 'HOLDFAST_PORT'),
    deploymentId: env.HOLDFAST_DEPLOYMENT_ID ?? '',
    bind: required(env, 'HOLDFAST_BIND'),
    configPath: required(env, 'HOLDFAST_CONFIG'),
    dataDirectory: required(env, 'HOLDFAST_DATA'),
    passwords: JSON.parse(readSecret(env, 'HOLDFAST_PASSWORDS_FILE') || '[]'),
    tlsDirectory: env.HOLDFAST_TLS_FOLDER ?? '',
    controlToken: readSecret(env, 'HOLDFAST_CONTROL_TOKEN_FILE'),
    webhook: trim(env.HOLDFAST_WEBHOOK ?? ''),
    backupFiles: {
      'backup-credentials-file': env.HOLDFAST_BACKUP_CREDENTIALS_FILE ?? '',
      'backup-key-file': env.HOLDFAST_BACKUP_KEY_FILE ?? '',
    },
    users: readUsers(env.HOLDFAST_USERS_FILE ?? ''),
    ...readCredentials(env),
  }
}

export function readCredentials(env: NodeJS.ProcessEnv): Credentials {
  const password = readSecret(env, 'HOLDFAST_PASSWORD_FILE')
  return {
    password,
    serverUser: env.HOLDFAST_SERVER_USER ?? '',
    nodeSeed: readSecret(env, 'HOLDFAST_NODE_SEED_FILE'),
    secure: readSecure(env),
    encryptsLinks: env.HOLDFAST_ENCRYPT_LINKS === 'yes',
  }
}

/**
 * With which the pods log in to servers. Applications have the password but not the seed, so they cannot
 * derive it. It changes with the password, so one rotation replaces both.
 */
export function nodeSecretOf({ password, nodeSeed }: Pick<Credentials, 'password' | 'nodeSeed'>): string {
  if (!nodeSeed || nodeSeed.endsWith(lateSeed('', password))) return password
  return createHmac('sha256', nodeSeed).update(password).digest('hex')
}

/** Gives a proxy its logins at the servers and at the sentinels. */
export function setProxyLogins(env: NodeJS.ProcessEnv): void {
  const credentials = readCredentials(env)
  env.HOLDFAST_USER = credentials.serverUser
  env.HOLDFAST_PASSWORD = nodeSecretOf(credentials)
  env.HOLDFAST_SENTINEL_PASSWORD = credentials.password
}

/** For a release that serves. It leaves the present password as the nodes' secret, and parts the next. */
export function lateSeed(seed: string, present: string): string {
  return `${seed}/${hash('sha256', present)}`
}

export function readSentinels(env: NodeJS.ProcessEnv): Sentinels {
  return {
    ...readCredentials(env),
    primaryName: required(env, 'HOLDFAST_PRIMARY_NAME'),
    sentinels: required(env, 'HOLDFAST_SENTINELS')
      .split(',')
      .map(text => peerOf(text, 'HOLDFAST_SENTINELS')),
  }
}

/** All servers of the set, if known. They are in a file, so that another number restarts no sentinel. */
export function readServers(env: NodeJS.ProcessEnv): Peer[] {
  const path = env.HOLDFAST_SERVERS_FILE ?? ''
  if (path === '') return []
  return wordsOf(utf8(readEdited(path))).map(text => peerOf(text, path))
}

/** The first argument of a directive in the mounted configuration. */
export function configured(pod: OwnPod, directive: string): string | undefined {
  const lines = readEdited(pod.configPath).split('\n')
  return lines.map(line => splitArgs(line)).findLast(words => words?.[0] === directive)?.[1]
}

/** How long a new pod waits to be found (arrival.ts); 0 if that is not set. */
export function foundWithinMs(env: NodeJS.ProcessEnv): number {
  return secondsAsMs(env, 'HOLDFAST_FOUND_WITHIN_SECONDS')
}

/** 0 if the variable is not set. */
export function secondsAsMs(env: NodeJS.ProcessEnv, name: string): number {
  const text = env[name] ?? '0'
  if (/^\d{1,9}$/.test(text)) return Number(text) * 1000
  throw new Error(`${name} holds '${text}', which is not a number of seconds`)
}

export function required(env: NodeJS.ProcessEnv, name: string): string {
  const value = env[name]
  if (value === undefined || value === '') throw new Error(`${name} is not set: the Helm chart sets it`)
  return value
}

export function requiredNumber(env: NodeJS.ProcessEnv, name: string): number {
  const text = required(env, name)
  if (/^\d{1,9}$/.test(text)) return Number(text)
  throw new Error(`${name} holds '${text}', which is not a number`)
}

/** `host:port` */
export function peerOf(text: string, variable: string): Peer {
  const colon = text.lastIndexOf(':')
  if (colon < 1) throw new Error(`${variable} holds '${text}', which is not host:port`)
  return { host: text.slice(0, colon), port: portOf(text.slice(colon + 1), variable) }
}

function portOf(text: string, variable: string): number {
  const port = Number(text)
  if (!/^\d{1,5}$/.test(text) || port < 1 || port > 65_535) {
    throw new Error(`${variable} holds '${text}', which is not a port`)
  }
  return port
}

/** The text of a file in a mounted Secret, '' without one; removes a final newline, which editors add. */
export function readSecret(env: NodeJS.ProcessEnv, variable: string): string {
  const path = env[variable] ?? ''
  if (path === '') return ''
  const text = readFileSync(path, 'utf8').replace(/\r?\n$/, '')
  if (text === '') throw new Error(`${path} is empty: the Secret must hold a text under that key`)
  return text
}

/** Each pod has the certificate of the set, and trusts its authority. */
export function readSecure(env: NodeJS.ProcessEnv): ConnectionOptions | null {
  const directory = env.HOLDFAST_TLS_FOLDER ?? ''
  if (directory === '') return null
  const read = (name: keyof typeof TLS_FILES) => {
    const path = join(directory, TLS_FILES[name])
    if (existsSync(path)) return readFileSync(path)
    throw new Error(`${path} is missing: the Secret needs the keys ${Object.values(TLS_FILES).join(', ')}`)
  }
  return { ca: read('ca'), cert: read('cert'), key: read('key'), checkServerIdentity: () => undefined }
}

/** The lines of an ACL file in a mounted Secret, which may have users for only one kind of pod. */
function readUsers(path: string): string[] {
  if (path === '') return []
  const directory = dirname(path)
  if (!USERS_KEYS.some(name => existsSync(join(directory, name)))) {
    throw new Error(
      `${directory} has neither ${USERS_KEYS.join(' nor ')}: the Secret needs one of these keys`,
    )
  }
  if (!existsSync(path)) return []
  const lines = readEdited(path)
    .split('\n')
    .map(line => trim(line))
  return lines.flatMap((line, at) => {
    if (saysNothing(line)) return []
    const [, kind, name] = /^(user|role)[ \t]+([^ \t]+)/.exec(line) ?? []
    if (name === undefined) throw new Error(`${path}, line ${at + 1}: it does not begin with 'user <name>'`)
    if (kind === 'user' && name === 'default') {
      throw new Error(
        `${path}, line ${at + 1}: the user default is the pods' own, with the password of the set`,
      )
    }
    // It becomes a line of the configuration, where a quote in a password would have to be closed.
    return [utf8(splitArgs(line) === null ? wordsOfUser(line).map(quoteIfNeeded).join(' ') : line)]
  })
}
