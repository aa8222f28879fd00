/** The conditions of a process that still serves, but is running out of something. */
import type { Row } from './condition-row.ts'

const FREE_THE_DISK = 'Enlarge the disk, or delete other files on it.'

export const OF_RESOURCES = {
  'disk-full': {
    severity: 'by role',
    cause: 'A disk is full',
    remedy: FREE_THE_DISK,
    advisory: true,
    avoided: true,
    alert: 'HoldfastDiskFull',
  },
  'disk-low': {
    severity: 'warning',
    cause: 'A disk is nearly full',
    remedy: FREE_THE_DISK,
    advisory: true,
    alert: 'HoldfastDiskLow',
  },
  'backup-disk-low': {
    severity: 'warning',
    cause: 'The disk of the backups is nearly full',
    remedy: 'Enlarge it, or lower backup-max-size or backup-retention.',
    advisory: true,
    alert: 'HoldfastDiskLow',
  },
  'memory-low': {
    severity: 'warning',
    cause: 'The memory is nearly full',
    remedy: 'At the limit, writes get OOM. Delete keys, or run "holdfast config set maxmemory <more>".',
    advisory: true,
    alert: 'HoldfastMemoryNearLimit',
  },
  'machine-memory-low': {
    severity: 'warning',
    cause: 'A host or container is nearly out of memory',
    remedy: 'The system may kill the server. Give it more memory, or lower maxmemory.',
    advisory: true,
    ofHost: true,
    alert: 'HoldfastMachineMemoryLow',
  },
  'clients-near-limit': {
    severity: 'warning',
    cause: 'Few connections are left',
    remedy: 'Look for a leak in CLIENT LIST, or raise maxclients and the limit on open files.',
    advisory: true,
    alert: 'HoldfastClientsNearLimit',
  },
  'slow-clients': {
    severity: 'note',
    cause: 'Clients do not read what they are sent',
    remedy: 'Make them read or unsubscribe, or raise client-buffer-budget. No key is evicted for them.',
    alert: 'HoldfastSlowClients',
  },
  'cpu-starved': {
    severity: 'note',
    cause: 'A host is short of CPU',
    remedy: 'Every command is slower for it. Move other work off the host, or raise its CPU limit.',
    ofHost: true,
    alert: 'HoldfastCpuStarved',
  },
  'quorum-slow': {
    severity: 'note',
    cause: 'Replies wait long for a majority',
    remedy: 'Look for replicas that are busy, or have a slow disk or network.',
    alert: 'HoldfastQuorumSlow',
  },
} as const satisfies Record<string, Row>

/** From this share of its places, a server or proxy has few connections left. */
export const CLIENTS_SHARE = 0.85
