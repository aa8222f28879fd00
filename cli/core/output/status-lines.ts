/** The parts of the text of `status` that deployments with sentinels and clusters have in common. */

import { causesOf } from '../../../shared/health/causes.ts'
import type { ReplicaRow, ServerRow } from '../../../shared/health/report.ts'
import type { MemberRow } from '../../../shared/health/roster.ts'
import { factsOf, type Problem, remedyBeneath } from '../../../shared/health/verdict.ts'
import type { SyncSetSummary } from '../../../shared/replication/sync-set-summary.ts'
import { spelled } from './hints.ts'
import { count, size } from './output.ts'

/** The verdict, and what needs action. */
export function headlines(name: string, problems: readonly Problem[]): string[] {
  if (problems.length === 0) return [`${name}: healthy`]
  return [`${name}: ${count(causesOf(problems).length, 'problem')}`, ...describeProblems(problems), '']
}

export function describeProblems(problems: readonly Problem[]): string[] {
  return causesOf(problems).flatMap(cause => [
    `${cause.severity}: ${spelled(cause.message)}`,
    ...cause.effects.map(
      each => `  - ${spelled([factsOf(each), remedyBeneath(cause, each)].filter(Boolean).join(' '))}`,
    ),
  ])
}

export function serverCells(role: string, { address, state, version, keys }: ServerRow): string[] {
  return [role, address, state, version ?? '', keys === null ? '' : count(keys, 'key')]
}

export function proxyCells({ address, state, drained, version = '' }: MemberRow): string[] {
  return ['proxy', address, drained && state === 'up' ? 'drained' : state, version]
}

export function describeCacheMode(servers: readonly ServerRow[]): string[] {
  return isCache(servers)
    ? ['a cache: it evicts keys, and begins empty when most servers have lost theirs']
    : []
}

function isCache(servers: readonly ServerRow[]): boolean {
  return servers.some(({ cache }) => cache)
}

export function describeMode(
  set: SyncSetSummary | null,
  servers: readonly ServerRow[],
  isKnown = true,
): string[] {
  if (!isKnown) return ['quorum writes unknown: the servers that would tell could not be asked']
  if (set === null) {
    const off = 'quorum writes off: replication is asynchronous, and a failover may lose the last writes'
    const stale = spelled(
      'it may also bring back deleted keys; "holdfast quorum-writes durable" prevents that',
    )
    return isCache(servers) ? [off, stale] : [off]
  }
  const { mode, state, members, needed, generation, epoch, commitOffset, leaseMs, waitMs } = set
  const facts = [
    state,
    commitOffset !== null && `commit offset ${commitOffset}`,
    leaseMs !== null && `lease ${leaseMs} ms`,
    waitMs !== null && `replies wait ${waitMs.toFixed(2)} ms on average`,
  ]
  const first = `quorum writes ${mode}: ${facts.filter(Boolean).join(', ')}`
  if (members.length === 0) return [first]
  const listed = members.map(member => `${member.address} ${member.state}`).join(', ')
  return [
    first,
    ...(isCache(servers) ? [] : describeSafety(set)),
    `sync set (generation ${generation}, epoch ${epoch}, a write needs ${needed}): ${listed}`,
  ]
}

function describeSafety({ confirmedIn, mode }: SyncSetSummary): string[] {
  if (confirmedIn === 'disks') return ['a confirmed write is on the disks of a majority']
  if (confirmedIn === 'zones') return ['a confirmed write is in two zones, so replies do not wait for a disk']
  if (confirmedIn === null) return []
  const way = mode === 'durable' ? 'appendonly yes' : spelled('"holdfast quorum-writes durable"')
  return [`a loss of power can take the last confirmed writes; ${way} prevents that`]
}

/** A link outlasts a primary that hangs. */
export function replication(
  { link, lagBytes, lagSeconds, priority }: ReplicaRow,
  primary: ServerRow,
): string {
  const lag = [lagBytes === null ? '' : size(lagBytes), lagSeconds === null ? '' : `${lagSeconds} s`]
  const known = lag.filter(Boolean).join(' / ')
  const state = link === 'up' && primary.state === 'down' ? 'waits for a primary' : link && `link ${link}`
  const parts = [state, known && `lag ${known}`, priority === 0 && 'priority 0']
  return parts.filter(Boolean).join(', ')
}
