/** The conditions that a server or a sentinel can see in itself. A server's start loads only these. */

import { IF_GONE } from '../replication/remedies.ts'
import { type Row, WAIT } from './condition-row.ts'
import { OF_RESOURCES } from './resource-conditions.ts'
import { OF_SITES } from './site-conditions.ts'

/** The remedy for a loss that is known. */
export function acceptingWith(command: string): string {
  return `"${command}" goes on with the latest data that is left.`
}

const RENEW =
  'Replace the file, which is read within a minute. ' +
  'For a deployment from init, "holdfast init --renew --hosts <all>" makes new ones.'
const START_MEMBERS = 'Start the missing members with their data, or wait for busy ones: that loses nothing.'

/** The order is that of the reasons of a probe: the first that holds is given. */
const OF_A_PROCESS = {
  'shutting-down': {
    severity: 'by role',
    cause: 'A server is shutting down',
    remedy: 'Start it again when it has ended.',
    writes: 'delayed',
    unready: true,
    sheds: 'always',
    alert: 'HoldfastNotReady',
  },
  loading: {
    severity: 'by role',
    cause: 'A server is loading its data',
    remedy: WAIT,
    writes: 'refused',
    unready: true,
    sheds: 'always',
    alert: 'HoldfastNotReady',
  },
  'data-withheld': {
    severity: 'by role',
    cause: 'A server has started on damaged files',
    remedy:
      'A full sync from a primary repairs it. If no other server has the data, its log says what to do.',
    writes: 'refused',
    unready: true,
    sheds: 'always',
    alert: 'HoldfastDamageFound',
  },
  'certificate-expired': {
    severity: 'critical',
    cause: 'A certificate has expired',
    remedy: RENEW,
    unready: true,
    alert: 'HoldfastCertificateExpired',
  },
  paused: {
    severity: 'by role',
    cause: 'All commands are paused',
    remedy: 'It ends with the timeout of CLIENT PAUSE.',
    writes: 'delayed',
    unready: true,
    sheds: 'replica',
    alert: 'HoldfastWritesPaused',
  },
  'cluster-down': {
    severity: 'critical',
    cause: 'The cluster is down',
    remedy: 'Start the nodes that are down, and let them reach each other.',
    writes: 'refused',
    unready: true,
    inFailover: true,
    alert: 'HoldfastClusterDown',
  },
  'writes-paused': {
    severity: 'by role',
    cause: 'Writes are paused',
    remedy: 'Unless a failover is under way, run "holdfast cli <server> client unpause".',
    writes: 'delayed',
    unready: true,
    alert: 'HoldfastWritesPaused',
  },
  busy: {
    severity: 'by role',
    cause: 'A script keeps a server busy',
    remedy: 'Wait for it, or run "holdfast cli <server> script kill"; if it has written, "shutdown nosave".',
    writes: 'refused',
    unready: true,
    alert: 'HoldfastWritesRefused',
  },
  'out-of-memory': {
    severity: 'by role',
    cause: 'The memory is full',
    remedy: 'Delete keys, or run "holdfast cli <server> config set maxmemory <more>".',
    writes: 'refused',
    alert: 'HoldfastWritesRefused',
  },
  'aof-failed': {
    severity: 'by role',
    cause: 'The append only file cannot be written',
    remedy: 'Free or repair the disk.',
    writes: 'refused',
    alert: 'HoldfastAppendFailed',
  },
  'save-failed': {
    severity: 'by role',
    cause: 'The last save failed',
    remedy: 'Free or repair the disk, and run "holdfast cli <server> bgsave".',
    writes: 'refused',
    alert: 'HoldfastSaveFailed',
  },
  'too-few-replicas': {
    severity: 'by role',
    cause: 'Too few replicas are in step',
    remedy: 'Start a replica, or run "holdfast cli <server> config set min-replicas-to-write 0".',
    writes: 'refused',
    alert: 'HoldfastWritesRefused',
  },
  'disk-stalled': {
    severity: 'by role',
    cause: 'A disk does not answer',
    remedy: 'Repair the disk or its mount; if it is that of the primary, run "holdfast failover".',
    writes: 'delayed',
    unready: true,
    alert: 'HoldfastDiskStalled',
  },
  'disk-slow': {
    severity: 'warning',
    cause: 'Writes wait for a slow disk',
    remedy: 'Look for other load on the disk, or move the data to a faster one.',
    alert: 'HoldfastFsyncSlow',
  },
  'file-damaged': {
    severity: 'warning',
    cause: 'A file is damaged',
    remedy: 'The server repairs it; if that lasts, its log says why. Check the disk.',
    alert: 'HoldfastDamageFound',
  },
  'replica-diverged': {
    severity: 'critical',
    cause: "A replica's data differs",
    remedy: 'Remove the cause that its log names; a full sync then repairs it.',
    unready: true,
    sheds: 'stale',
    alert: 'HoldfastReplicaDiverged',
  },
  'data-differs': {
    severity: 'critical',
    cause: "A server's data differs from that of the others",
    remedy:
      '"holdfast verify" names the keys, and "holdfast verify --repair" gives it the data of the majority.',
    avoided: true,
    alert: 'HoldfastDataDiffers',
  },
  syncing: {
    severity: 'warning',
    cause: 'A replica is in a full sync',
    remedy: WAIT,
    unready: true,
    sheds: 'always',
    alert: 'HoldfastReplicaSyncStuck',
  },
  'link-down': {
    severity: 'warning',
    cause: 'A replica has no link to its primary',
    remedy: 'Its log says why.',
    unready: true,
    inFailover: true,
    sheds: 'stale',
    alert: 'HoldfastReplicaLinkDown',
  },
  'sync-refused': {
    severity: 'warning',
    cause: "A replica cannot load its primary's data",
    remedy: 'Its log says why.',
    alert: 'HoldfastReplicaLinkDown',
  },
  'not-founded': {
    severity: 'critical',
    cause: 'The deployment is not founded',
    remedy:
      'If all its hosts are new, start them and run "holdfast members found <hosts>". To join one that ' +
      'exists, run holdfast members add, or replace, on one of its hosts.',
    writes: 'refused',
    unready: true,
    sheds: 'always',
    alert: 'HoldfastWritesRefused',
  },
  outsider: {
    severity: 'critical',
    cause: 'A primary lacks the record of its deployment',
    remedy: `Start the other members with their data: one takes over, and this server follows it. ${IF_GONE}`,
    writes: 'refused',
    unready: true,
    sheds: 'always',
    alert: 'HoldfastWritesRefused',
  },
  removed: {
    severity: 'critical',
    cause: 'A primary was removed from its deployment while it was away',
    remedy: 'Stop it, or run "holdfast members add". If all members are gone for good, restart it.',
    writes: 'refused',
    unready: true,
    sheds: 'always',
    alert: 'HoldfastWritesRefused',
  },
  'possible-loss': {
    severity: 'critical',
    cause: 'Most members may have lost writes',
    remedy: acceptingWith('holdfast failover --accept-loss'),
    writes: 'refused',
    unready: true,
    alert: 'HoldfastNoLeader',
  },
  'outside-sync-set': {
    severity: 'critical',
    cause: 'A primary has lost its sync set',
    remedy: 'Start the other members, and let it reach them; it follows the one that leads.',
    writes: 'refused',
    unready: true,
    sheds: 'always',
    alert: 'HoldfastNoLeader',
  },
  'no-leader': {
    severity: 'critical',
    cause: 'The sync set has no leader',
    remedy: `${START_MEMBERS} ${IF_GONE}`,
    writes: 'refused',
    unready: true,
    inFailover: true,
    alert: 'HoldfastNoLeader',
  },
  'sync-set-forming': {
    severity: 'critical',
    cause: 'Writes wait for a sync set',
    remedy: `Start the other servers. ${IF_GONE}`,
    writes: 'refused',
    unready: true,
    alert: 'HoldfastNoSyncSet',
  },
  'not-intact': {
    severity: 'warning',
    cause: 'A member does not count in elections',
    remedy: 'That ends when it has caught up with the leader.',
    unready: true,
    sheds: 'stale',
    alert: 'HoldfastMemberNotIntact',
  },
  'writes-stalled': {
    severity: 'critical',
    cause: 'Writes are not confirmed',
    remedy: 'Look for replicas that are busy, or have a slow disk or network.',
    writes: 'delayed',
    unready: true,
    alert: 'HoldfastWritesStalled',
  },
  'writes-refused': {
    severity: 'critical',
    cause: 'Writes are refused',
    remedy: 'Remove the cause that the error names.',
    writes: 'refused',
    alert: 'HoldfastWritesRefused',
  },
  'max-clients': {
    severity: 'by role',
    cause: 'New connections are refused',
    remedy: 'Close idle connections, or raise maxclients.',
    writes: 'refused',
    unready: true,
    alert: 'HoldfastConnectionsRejected',
  },
  'catching-up': {
    severity: 'warning',
    cause: 'A replica is catching up',
    remedy: 'It ends by itself, unless writes come faster than the replica applies them.',
    unready: true,
    sheds: 'stale',
    alert: 'HoldfastNotReady',
  },
  'aof-incomplete': {
    severity: 'warning',
    cause: 'The append only file is not complete yet',
    remedy: WAIT,
    unready: true,
    sheds: 'stale',
    alert: 'HoldfastNotReady',
  },
  indexing: {
    severity: 'warning',
    cause: 'Search indexes are being built after a load',
    remedy: WAIT,
    unready: true,
    sheds: 'stale',
    alert: 'HoldfastNotReady',
  },
  'not-admitted': {
    severity: 'warning',
    cause: 'A replica waits to join a sync set',
    remedy: 'The primary must lead one, and reach the replica at the address that it announces.',
    unready: true,
    inFailover: true,
    sheds: 'always',
    alert: 'HoldfastNotReady',
  },
  'no-slots': {
    severity: 'warning',
    cause: 'A primary has no slots',
    remedy: '"holdfast cluster add-shard" gives it some.',
    sheds: 'always',
  },
  'open-slots': {
    severity: 'warning',
    cause: 'Slots are open',
    remedy: 'If no reshard is running, "holdfast cluster fix" finishes their move.',
    alert: 'HoldfastSlotLeftOpen',
  },
  'member-missing': {
    severity: 'warning',
    cause: 'The sync set is not complete',
    remedy: 'Restart no other member until it is back.',
    alert: 'HoldfastMemberDown',
  },
  'sync-set-pending': {
    severity: 'warning',
    cause: 'Writes are still asynchronous',
    remedy: 'Add, repair or upgrade the servers that the sync set lacks.',
    alert: 'HoldfastNoSyncSet',
  },
  'sync-set-trouble': {
    severity: 'warning',
    cause: 'The sync set is in trouble',
    remedy: 'Remove the cause that quorum_trouble in INFO quorum names.',
    alert: 'HoldfastSyncSetTrouble',
  },
  'certificate-expiring': {
    severity: 'warning',
    cause: 'A certificate expires soon',
    remedy: RENEW,
    advisory: true,
    alert: 'HoldfastCertificateExpiring',
  },
  'backup-failing': {
    severity: 'warning',
    cause: 'Backups fail',
    remedy: 'Repair the backup store, or the connection to it.',
    alert: 'HoldfastBackupFailing',
  },
  'backup-behind': {
    severity: 'warning',
    cause: 'Backups are a minute behind',
    remedy: "The archiver's log says why.",
    alert: 'HoldfastBackupBehind',
  },
  'backup-gap': {
    severity: 'warning',
    cause: 'Backups got a gap in the last hour',
    remedy: '"holdfast backups" lists what can be restored.',
    alert: 'HoldfastBackupGap',
  },
  'backup-window-short': {
    severity: 'warning',
    cause: 'Backups do not go back far enough',
    remedy: 'Raise backup-max-size or, if it is auto, free their disk; or lower backup-retention.',
    alert: 'HoldfastBackupWindowShort',
  },
  'webhook-failing': {
    severity: 'warning',
    cause: 'The webhook fails',
    remedy: 'Repair its receiver, or correct journal-webhook. Events wait for a day.',
    advisory: true,
    alert: 'HoldfastWebhookFailing',
  },
  ...OF_SITES,
  ...OF_RESOURCES,
} as const satisfies Record<string, Row>

const OF_A_SENTINEL = {
  unmonitored: {
    severity: 'warning',
    cause: 'A sentinel monitors nothing',
    remedy: 'SENTINEL MONITOR gives it a primary.',
    unready: true,
    sheds: 'always',
    alert: 'HoldfastNotReady',
  },
  'no-quorum': {
    severity: 'critical',
    cause: 'Too few sentinels are left for a failover',
    remedy: 'Start the sentinels that are down.',
    unready: true,
    alert: 'HoldfastQuorumLost',
  },
  tilt: {
    severity: 'warning',
    cause: 'A sentinel is in TILT',
    remedy: 'It acts again 2.5 s after its machine has last stalled, or 30 s without quorum writes.',
    alert: 'HoldfastSentinelTilt',
  },
} as const satisfies Record<string, Row>

export type OwnCode = keyof typeof OF_A_PROCESS | keyof typeof OF_A_SENTINEL

export const OWN_CONDITIONS: Readonly<Record<OwnCode, Row>> = { ...OF_A_PROCESS, ...OF_A_SENTINEL }

/** Those that each kind of process can report of itself, in the table's order. */
export const SERVER_CODES = Object.keys(OF_A_PROCESS) as OwnCode[]
export const SENTINEL_CODES = [
  'certificate-expired',
  ...Object.keys(OF_A_SENTINEL),
  'certificate-expiring',
  'webhook-failing',
  'disk-full',
  'disk-low',
  'cpu-starved',
] as OwnCode[]
