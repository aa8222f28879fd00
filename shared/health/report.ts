/** An observation as the rows that `status` prints; also the form of `--json`. Null stands for unknown. */

import type { DeploymentRecord } from '../replication/deployment.ts'
import { type SyncSetSummary, summarizeSyncSet } from '../replication/sync-set-summary.ts'
import { type BackupRow, backupRow } from './backups.ts'
import { type Fields, hasFlag, keyCount, listedReplicas, product } from './fields.ts'
import { recordIn, serverEntry } from './listing.ts'
import { answerOf, type Heard, infosOf, type Observation, whereIn } from './observation.ts'
import { runsUnseen } from './process.ts'
import { type SiteRow, siteRow } from './site.ts'

export interface ServerRow {
  readonly address: string
  readonly role: 'primary' | 'replica' | null
  /** `unknown`: it has refused us, or is silent to us while the sentinels or the other nodes see it up. */
  readonly state: 'up' | 'loading' | 'busy' | 'down' | 'unknown'
  readonly version: string | null
  readonly keys: number | null
  readonly offset: number | null
  /** Only with `cache-mode`. */
  readonly cache?: true
  /** Only of a primary that has `backup-to`. */
  readonly backup?: BackupRow
}

export interface ReplicaRow extends ServerRow {
  readonly link: 'up' | 'syncing' | 'down' | null
  readonly lagBytes: number | null
  /** Since the primary last heard from it. */
  readonly lagSeconds: number | null
  readonly priority: number | null
  readonly promotable: boolean
}

interface SentinelRow {
  readonly address: string
  readonly state: 'up' | 'tilt' | 'down' | 'unknown'
  readonly version: string | null
  /** The primary that it names. */
  readonly primary: string | null
}

export interface Report {
  readonly name: string
  readonly primary: ServerRow
  /** In the order of the survey's servers. */
  readonly replicas: readonly ReplicaRow[]
  readonly sentinels: readonly SentinelRow[]
  readonly quorum: {
    /** How many sentinels must see the primary down, and how many must vote for a failover. */
    readonly configured: number
    readonly needed: number
    readonly usable: number
    readonly known: number
    readonly reachable: boolean
  }
  /** Null if they are off, or not known. */
  readonly quorumWrites: SyncSetSummary | null
  readonly quorumWritesKnown: boolean
  /** Only with a second site. */
  readonly site?: SiteRow
}

/**
 * Whether the servers that could be asked tell the state of quorum writes. One that runs unseen may lead.
 * @param rows the primary's first
 */
export function isModeKnown(set: SyncSetSummary | null, rows: readonly ServerRow[]): boolean {
  if (set === null ? rows[0]!.role !== null : set.state === 'serving') return true
  return rows.some(({ role }) => role !== null) && !rows.some(isUnseen)
}

/** Whether it runs, but could not be asked. */
export function isUnseen({ state }: ServerRow): boolean {
  return state === 'unknown' || state === 'busy'
}

export function reportOf(survey: Observation): Report {
  const { name, newest, servers } = survey
  const sentinels = survey.sentinels.map(sentinel => sentinelRow(survey, sentinel))
  const known = newest.sentinels.length + 1
  const configured = Number(newest.primary.quorum)
  const needed = Math.max(configured, Math.floor(known / 2) + 1)
  const down = newest.sentinels.filter(isDown).length
  const up = sentinels.filter(({ state }) => state !== 'down').length + (survey.unasked ?? 0)
  const usable = Math.min(known - down, up)
  const primary = serverRow(servers[0]!, seenIn(newest.primary))
  const record = recordIn(survey)
  const replicas = servers.slice(1).map(server => {
    const row = rowAt(newest.replicas, server.where)
    const priority = numberOf(answerOf(server)?.slave_priority ?? row?.['slave-priority'])
    return replicaRow(server, servers[0]!, row && seenIn(row), priority, record)
  })
  const site = siteRow(survey)
  const set = summarizeSyncSet(infosOf(survey))
  const quorumWritesKnown = isModeKnown(set, [primary, ...replicas])
  return {
    name,
    primary,
    replicas,
    sentinels,
    quorum: { configured, needed, usable, known, reachable: usable >= needed && newest.noQuorum === null },
    quorumWrites: quorumWritesKnown ? set : null,
    quorumWritesKnown,
    ...(site && { site }),
  }
}

export function isDown(row: Fields): boolean {
  return hasFlag(row, 's_down') || hasFlag(row, 'o_down') || hasFlag(row, 'disconnected')
}

export function rowAt(rows: readonly Fields[], where: string): Fields | undefined {
  return rows.find(row => whereIn(row) === where)
}

function numberOf(text: string | undefined): number | null {
  return text === undefined || !Number.isFinite(Number(text)) ? null : Number(text)
}

/** What those who watch a server say about it. */
export interface Seen {
  readonly isDown: boolean
  /** It has just signalled that it works on a long command. */
  readonly isBusy?: boolean
  /** Whether a replica has a link to its primary; null if they do not know. */
  readonly isLinked: boolean | null
}

function seenIn(row: Fields): Seen {
  return { isDown: isDown(row), isBusy: 'busy' in row, isLinked: row['master-link-status'] === 'ok' }
}

export function serverRow(
  { where: address, answer: info }: Heard<Fields>,
  seen: Seen | undefined,
): ServerRow {
  if (info instanceof Error) {
    const silent = seen?.isBusy ? 'busy' : seen === undefined || seen.isDown ? 'down' : 'unknown'
    const state = runsUnseen(info) ? 'unknown' : silent
    return { address, role: null, state, version: null, keys: null, offset: null }
  }
  return {
    address,
    role: info.role === 'master' ? 'primary' : 'replica',
    state: info.loading === '1' ? 'loading' : 'up',
    version: product(info),
    keys: keyCount(info),
    offset: numberOf(info.slave_repl_offset ?? info.master_repl_offset),
    ...(info.deployment_cache === '1' && { cache: true }),
    ...(info.backup_age_seconds !== undefined && { backup: backupRow(info) }),
  }
}

export function replicaRow(
  server: Heard<Fields>,
  itsPrimary: Heard<Fields>,
  seen: Seen | undefined,
  priority: number | null,
  record: DeploymentRecord | null = recordIn({ servers: [itsPrimary, server] }),
): ReplicaRow {
  const row = serverRow(server, seen)
  const info = answerOf(server)
  const primary = answerOf(itsPrimary)
  const listed = primary === null ? undefined : rowAt(listedReplicas(primary), server.where)
  const link = row.state === 'down' ? null : linkOf(info, seen)
  const end = numberOf(primary?.master_repl_offset)
  const follows = link === 'up' && (listed !== undefined || info?.master_replid === primary?.master_replid)
  // The two were asked at different moments: each knows a lower bound of what the replica has.
  const reached = Math.max(row.offset ?? 0, numberOf(listed?.offset) ?? 0)
  const hasData =
    link === 'up' || (info !== null && info.master_link_down_since_seconds !== '-1') || !!row.keys
  const isReady = link !== null && link !== 'syncing' && row.state !== 'loading' && hasData
  const mayLead = priority !== 0 && (record === null || serverEntry(record, server)?.role === 'voter')
  return {
    ...row,
    link,
    lagBytes: follows && end !== null ? Math.max(0, end - reached) : null,
    lagSeconds: listed?.state === 'online' ? numberOf(listed.lag) : null,
    priority,
    promotable: isReady && mayLead && (seen === undefined ? info?.replica_announced === '0' : !seen.isDown),
  }
}

function linkOf(info: Fields | null, seen: Seen | undefined): ReplicaRow['link'] {
  if (info === null) return seen?.isLinked === null ? null : seen?.isLinked ? 'up' : 'down'
  if (info.role === 'master') return null
  if (info.master_link_status === 'up') return 'up'
  return info.master_sync_in_progress === '1' ? 'syncing' : 'down'
}

function sentinelRow({ newest }: Observation, sentinel: Observation['sentinels'][number]): SentinelRow {
  const { where: address, answer: view } = sentinel
  if (view instanceof Error) {
    const seen = rowAt(newest.sentinels, address)
    return {
      address,
      state: !runsUnseen(view) && (seen === undefined || isDown(seen)) ? 'down' : 'unknown',
      version: null,
      primary: null,
    }
  }
  return {
    address,
    state: view.info.sentinel_tilt === '1' ? 'tilt' : 'up',
    version: view.info.run_id === undefined ? null : product(view.info),
    primary: whereIn(view.primary),
  }
}
