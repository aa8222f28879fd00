/**
 * Changes to a sentinel's state file before the sentinel starts. sentinel/config/saved-state.ts has the
 * format.
 */

import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { splitArgs } from '../../shared/config/split-args.ts'
import { readEdited } from '../../shared/io/disk/config-files.ts'
import type { Peer } from '../../shared/io/net/conversation.ts'
import { samePeer } from './find-primary.ts'
import type { Pod } from './pod.ts'
import { writePrivate } from './volume.ts'

function statePath(pod: Pod): string {
  return join(pod.dataDirectory, 'sentinel.conf.state')
}

export function hasState(pod: Pod): boolean {
  return existsSync(statePath(pod))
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
  const lines = readFileSync(statePath(pod), 'latin1').split('\n')
  const kept = lines.filter(line => {
    const [host, port] = valuesOf(pod, 'known-sentinel', line)
    return host === undefined || pod.sentinels.some(peer => samePeer(peer, { host, port: Number(port) }))
  })
  if (kept.length < lines.length) writeState(pod, kept)
}

/** The words after `sentinel <directive> <name of the primary>`; none for any other line. */
function valuesOf(pod: Pod, directive: string, line: string): string[] {
  const [first, second, name, ...values] = splitArgs(line) ?? []
  return first === 'sentinel' && second === directive && name === pod.primaryName ? values : []
}

function writeState(pod: Pod, lines: readonly string[]): void {
  writePrivate(statePath(pod), lines, 0o600)
}
