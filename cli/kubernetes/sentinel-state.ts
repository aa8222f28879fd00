/**
 * Changes to a sentinel's state file before the sentinel starts. sentinel/config/saved-state.ts has the
 * format.
 */

import { join } from 'node:path'
import { stampSaved } from '../../sentinel/config/saved-state.ts'
import { NODE_USER } from '../../shared/acl/node-user.ts'
import { hashOf } from '../../shared/acl/user.ts'
import { quoteArg, splitArgs } from '../../shared/config/split-args.ts'
import { isDiskFull } from '../../shared/disk/attempt.ts'
import { existsChecked, readChecked } from '../../shared/io/disk/checked-files.ts'
import { readEdited } from '../../shared/io/disk/config-files.ts'
import type { Peer } from '../../shared/io/net/conversation.ts'
import { readRecord } from '../../shared/replication/deployment.ts'
import { samePeer } from './find-primary.ts'
import { log } from './log.ts'
import { nodeSecretOf, type OwnPod, type Pod } from './pod.ts'
import { writeWithTwin } from './volume.ts'

export function statePath(pod: OwnPod): string {
  return join(pod.dataDirectory, 'sentinel.conf.state')
}

export function hasState(pod: Pod): boolean {
  return existsChecked(statePath(pod))
}

/**
 * The other servers become known replicas: a primary that is down, or has lost its data, does not list them,
 * and then one of them must be promoted.
 */
export function writeFirstState(pod: Pod, primary: Peer, servers: readonly Peer[]): void {
  const configured = readEdited(pod.configPath).split('\n')
  const monitor = configured.find(line => valuesOf(pod, 'monitor', line).length > 0)
  if (monitor === undefined) throw new Error(`${pod.configPath} does not monitor '${pod.primaryName}'`)
  const [, , quorum] = valuesOf(pod, 'monitor', monitor)
  const replicas = servers.filter(server => !samePeer(server, primary))
  writeState(pod, [
    `# configured: ${monitor}`,
    `sentinel monitor ${pod.primaryName} ${primary.host} ${primary.port} ${quorum}`,
    ...replicas.map(({ host, port }) => `sentinel known-replica ${pod.primaryName} ${host} ${port}`),
  ])
}

/** A sentinel never forgets another by itself, so removed ones would count towards the majority for ever. */
export function forgetRemovedSentinels(pod: Pod): void {
  const lines = readState(pod)
  const kept = lines.filter(line => {
    const [host, port] = valuesOf(pod, 'known-sentinel', line)
    return host === undefined || pod.sentinels.some(peer => samePeer(peer, { host, port: Number(port) }))
  })
  const changed = kept.map(line => withPresentSentinels(pod, line))
  if (changed.join('\n') !== lines.join('\n')) amendState(pod, changed)
}

/**
 * For the line with the record. Only a primary changes the record itself, and if most of the listed sentinels
 * are gone, the rest could elect none. A record without this pod has the names from before a move, and stays.
 */
function withPresentSentinels(pod: Pod, line: string): string {
  const at = line.indexOf('sentinel known-deployment ')
  const record = at < 0 ? null : readRecord(valuesOf(pod, 'known-deployment', line.slice(at))[0])
  if (!record?.members.some(member => samePeer(member, pod))) return line
  const members = record.members.filter(
    member => member.kind !== 'sentinel' || pod.sentinels.some(peer => samePeer(peer, member)),
  )
  if (members.length === record.members.length) return line
  const text = quoteArg(JSON.stringify({ ...record, members }))
  return `${line.slice(0, at)}sentinel known-deployment ${pod.primaryName} ${text}`
}

/**
 * `main.ts password` adds a new password to the user `default`, which the sentinel saves, and which then
 * overrules `requirepass`. So the Secret's password ends those before it in that line, or all if it is new
 * there.
 */
export function forgetFormerPasswords(pod: Pod): void {
  if (pod.password === '' || (pod.passwords ?? []).length > 1) return
  forgetBefore(pod, 'default', pod.password)
  if (pod.nodeSeed) forgetBefore(pod, NODE_USER, nodeSecretOf(pod))
}

function forgetBefore(pod: Pod, user: string, password: string): void {
  const own = `#${hashOf(Buffer.from(password))}`
  const lines = readState(pod)
  const at = lines.findIndex(line => line.startsWith(`user ${user} `))
  const words = lines[at]?.split(' ') ?? []
  const hashes = words.filter(word => /^#[0-9a-f]{64}$/.test(word))
  if (hashes.length === 0 || hashes[0] === own) return
  const valid = hashes.includes(own) ? hashes.slice(hashes.indexOf(own)) : [own]
  amendState(pod, lines.with(at, [...words.filter(word => !hashes.includes(word)), ...valid].join(' ')))
}

/** The words after `sentinel <directive> <name of the primary>`; none for any other line. */
function valuesOf(pod: Pod, directive: string, line: string): string[] {
  const [first, second, name, ...values] = splitArgs(line) ?? []
  return first === 'sentinel' && second === directive && name === pod.primaryName ? values : []
}

/** No lines if it is beyond repair, which the sentinel then reports. */
function readState(pod: Pod): string[] {
  return readChecked(statePath(pod))?.text.split('\n') ?? []
}

/** A sentinel with its former state is better than none. */
function amendState(pod: Pod, lines: readonly string[]): void {
  try {
    writeState(pod, lines)
  } catch (error) {
    if (!isDiskFull(String(error))) throw error
    log(`${(error as Error).message}. Restart this pod when there is room, to update its saved state.`)
  }
}

function writeState(pod: Pod, lines: readonly string[]): void {
  const path = statePath(pod)
  writeWithTwin(path, stampSaved(lines.join('\n'), readChecked(path)?.serial || 1), 0o600)
}
