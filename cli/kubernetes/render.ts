/**
 * Writes the configuration that a pod runs with: the mounted one, which is the same for all pods and never
 * changed, followed by what only this pod needs. The file is on the volume, is written again at each start,
 * and contains passwords, so only its owner may read it.
 */

import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { NODE_USER } from '../../shared/acl/node-user.ts'
import { hashOf } from '../../shared/acl/user.ts'
import { trimEnd } from '../../shared/bytes/ascii.ts'
import { fromUtf8, quoteArg } from '../../shared/config/split-args.ts'
import { readEdited } from '../../shared/io/disk/config-files.ts'
import type { Peer } from '../../shared/io/net/conversation.ts'
import { nodeSecretOf, type OwnPod, type Pod, TLS_FILES } from './pod.ts'
import { serviceOf } from './pod-names.ts'
import { writePrivate } from './volume.ts'

/** A directive and its arguments as one line (latin1, the encoding of configuration files). */
function line(...words: string[]): string {
  return words.map((word, at) => (at === 0 ? word : quoteArg(fromUtf8(word)))).join(' ')
}

/** The pod of another release that has written the configuration on this volume, if any. */
export function formerOwner(pod: OwnPod): string | undefined {
  const path = ['holdfast.conf', 'sentinel.conf'].map(name => join(pod.dataDirectory, name)).find(existsSync)
  const text = path === undefined ? '' : readFileSync(path, 'latin1')
  const host = /^(?:replica-announce-ip|sentinel "announce-ip") "([\w.-]+)"$/m.exec(text)?.[1]
  return host && serviceOf(host) !== serviceOf(pod.host) ? host : undefined
}

/** @param primary the server to follow; null when this one is the primary */
export function renderServer(pod: Pod, primary: Peer | null): string {
  return writeServer(pod, primary === null ? [] : [line('replicaof', primary.host, String(primary.port))])
}

/** A node of a cluster. The others dial its name when they have lost its address. */
export function renderNode(pod: OwnPod, ip: string, busSecret: string): string {
  return writeServer(pod, [
    line('cluster-announce-ip', ip),
    line('cluster-announce-hostname', pod.host),
    line('cluster-secret', busSecret),
  ])
}

function writeServer(pod: OwnPod, last: readonly string[]): string {
  const lines = [line('replica-announce-ip', pod.host), `replica-announce-port ${pod.port}`]
  if (pod.deploymentId)
    lines.push(line('deployment-id', pod.deploymentId), line('deployment-domain', serviceOf(pod.host)))
  if (pod.password !== '') {
    // Another `requirepass` would count as an edit, and end the old password on all servers.
    lines.push(line('requirepass', pod.passwords?.[0] ?? pod.password), line('masterauth', nodeSecretOf(pod)))
  }
  for (const [name, path] of Object.entries(pod.backupFiles ?? {}))
    if (path !== '') lines.push(line(name, path))
  lines.push(...access(pod), ...last)
  return write(pod, 'holdfast.conf', lines, 0o600)
}

/**
 * The file is read-only, so the sentinel saves its state in a separate file next to it
 * (sentinel/io/config-file.ts), and merges it with the chart's configuration.
 */
export function renderSentinel(pod: Pod): string {
  const lines = [line('sentinel', 'announce-ip', pod.host), `sentinel announce-port ${pod.port}`]
  if (pod.deploymentId) lines.push(line('sentinel', 'deployment-id', pod.primaryName, pod.deploymentId))
  if (pod.password !== '') {
    lines.push(
      line('requirepass', pod.password),
      line('sentinel', 'sentinel-pass', pod.password),
      line('sentinel', 'auth-pass', pod.primaryName, nodeSecretOf(pod)),
    )
  }
  lines.push(...access(pod))
  return write(pod, 'sentinel.conf', lines, 0o400)
}

/**
 * The token of the control plane, which exposes keys and clients and can start a failover; certificates;
 * the webhook; the passwords of a rotation; additional users.
 */
function access(pod: OwnPod): string[] {
  const { controlToken, passwords = [], tlsDirectory, users, webhook } = pod
  const file = (directive: string, name: string) => line(directive, join(tlsDirectory, name))
  const { ca, cert, key } = TLS_FILES
  return [
    ...(controlToken === '' ? [] : [line('control-token', controlToken)]),
    ...(tlsDirectory === ''
      ? []
      : [file('tls-ca-cert-file', ca), file('tls-cert-file', cert), file('tls-key-file', key)]),
    ...(webhook ? [line('journal-webhook', webhook)] : []),
    ...(passwords.length > 1 ? [`user default on ${hashesOf(pod)} ~* &* +@all`] : []),
    ...users.map(fromUtf8),
  ]
}

function hashesOf({ password: own, passwords = [] }: OwnPod, nodeSeed = ''): string {
  const secrets = [...new Set([...passwords, own])].map(password => nodeSecretOf({ password, nodeSeed }))
  return secrets.map(each => `#${hashOf(Buffer.from(each))}`).join(' ')
}

/** The mounted configuration may declare the nodes' user, and a user has only one line. */
function withNodePassword(mounted: string, pod: OwnPod): string {
  if (pod.password === '') return mounted
  return mounted.replace(new RegExp(`^user ${NODE_USER} on`, 'm'), `$& ${hashesOf(pod, pod.nodeSeed)}`)
}

function write(pod: OwnPod, name: string, lines: readonly string[], mode: number): string {
  const mounted = withNodePassword(readEdited(pod.configPath), pod)
  const path = join(pod.dataDirectory, name)
  const note = `# Made at each start of ${pod.name}; changes belong into the chart's values.`
  const place = [`bind ${pod.bind}`, `control-bind ${pod.bind}`, line('dir', pod.dataDirectory)]
  writePrivate(path, [note, trimEnd(mounted), ...place, ...lines, ''], mode)
  return path
}
