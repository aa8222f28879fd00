/** The conditions that show only to one who compares several processes. */
import { type Row, WAIT } from './condition-row.ts'

type Texts = [cause: string, remedy: string, alert?: string]

const warning = (...[cause, remedy, alert]: Texts): Row => ({
  severity: 'warning',
  cause,
  remedy,
  ...(alert && { alert }),
})
const critical = (...texts: Texts): Row => ({ ...warning(...texts), severity: 'critical' })
const stop = (...texts: Texts): Row => ({ ...critical(...texts), writes: 'refused' })

const START_OR_REACH = 'Start it. If it is already running, it is hung or unreachable.'
const MORE_ROOM =
  'Close idle connections, or restart it with a higher limit on open files and no maxclients of its own.'
const NETWORK = 'Check the network and the passwords between them.'

export const OF_A_DEPLOYMENT = {
  'host-down': {
    severity: 'by role',
    cause: 'A host is down',
    remedy: 'Start it and its processes, or repair the network to it.',
    alert: 'HoldfastHostDown',
  },
  'primary-down': stop(
    'The primary is down',
    'If no replica takes over, start it with its data.',
    'HoldfastPrimaryDown',
  ),
  'primary-is-replica': stop(
    'The primary is a replica',
    'If no failover follows, run "holdfast members relocate".',
    'HoldfastNoPrimary',
  ),
  'two-primaries': critical(
    'There are two primaries',
    'Let the sentinels reach both.',
    'HoldfastTwoPrimaries',
  ),
  'nobody-promotable': critical(
    'No replica could take over',
    'At least one voter must be reachable, have the data, and have a replica-priority above 0.',
    'HoldfastNobodyPromotable',
  ),
  'stale-sync-set': critical(
    'Replicas have a sync set that the primary lacks',
    'If the primary has the right data, send them QUORUM LEAVE.',
    'HoldfastNoLeader',
  ),
  'sentinels-disagree': critical(
    'The sentinels name different primaries',
    NETWORK,
    'HoldfastSentinelsDisagree',
  ),
  'slots-unassigned': stop('Slots have no owner', 'Bring their owner back.', 'HoldfastSlotsUnassigned'),
  'too-few-shards': critical('No automatic failover is possible', 'Add shards, or switch quorum writes on.'),
  'no-proxy': critical(
    'No proxy is left',
    'Start one; if one is running, its log says what it lacks.',
    'HoldfastNoProxy',
  ),
  'long-command': {
    severity: 'by role',
    cause: 'A server works on a long command',
    remedy: 'Its clients wait; past busy-limit it counts as down. Afterwards SLOWLOG GET names the command.',
    writes: 'delayed',
  },
  failover: warning('Failing over', WAIT, 'HoldfastFailover'),
  'primary-suspected': warning('Sentinels do not reach the primary', NETWORK, 'HoldfastPrimaryDown'),
  'replica-down': warning('A replica is missing', START_OR_REACH, 'HoldfastSentinelSeesReplicaDown'),
  'replica-suspected': warning(
    'The sentinels do not reach a replica',
    NETWORK,
    'HoldfastSentinelSeesReplicaDown',
  ),
  'replica-errors': warning(
    'A replica of Redis or Valkey has skipped commands',
    'Its log names them, and CONFIG RESETSTAT clears the count.',
    'HoldfastReplicaAstray',
  ),
  'wrong-primary': warning(
    'A server does not follow the primary',
    'If that lasts, send it REPLICAOF.',
    'HoldfastReplicaAstray',
  ),
  lag: warning('A replica is behind', 'Look at its load, its disk and its network.', 'HoldfastReplicaLag'),
  'clock-skew': {
    severity: 'warning',
    cause: "The servers' clocks differ",
    remedy:
      'Synchronize the clocks of all hosts before the next failover; timedatectl shows whether NTP works.',
    advisory: true,
    alert: 'HoldfastClockSkew',
  },
  unreachable: warning('A process cannot be asked', 'Check the network and the login.'),
  'sentinel-down': warning('A sentinel is missing', START_OR_REACH, 'HoldfastSentinelMissing'),
  'sentinel-cut-off': warning('A sentinel does not reach the others', NETWORK, 'HoldfastSentinelMissing'),
  'proxy-down': warning(
    'A proxy is missing',
    'Start it. If it is gone for good, run "holdfast members replace <old> <new>".',
    'HoldfastProxyDown',
  ),
  'proxy-unready': warning('A proxy is not ready', 'Its /readyz says why.', 'HoldfastProxyDown'),
  'proxy-password': {
    ...warning(
      "A proxy's password is no longer valid",
      'Restart it with the present password.',
      'HoldfastProxyDown',
    ),
    advisory: true,
  },
  'proxy-full': warning('A proxy refuses new connections', MORE_ROOM, 'HoldfastProxyFull'),
  'proxy-near-limit': warning('A proxy has few connections left', MORE_ROOM, 'HoldfastProxyFull'),
  fragile: warning(
    'Fewer hosts may fail than planned',
    'Start the members that are down, or run "holdfast members replace <old> <new>".',
    'HoldfastFragile',
  ),
  'single-point': {
    ...warning(
      'The loss of one host would stop the deployment',
      '"holdfast status" names the setting or the placement that is at fault.',
      'HoldfastFragile',
    ),
    advisory: true,
  },
  'single-zone': {
    ...warning(
      'The loss of one zone would stop the deployment',
      'Spread the servers and the sentinels evenly over three zones, and the proxies over two or more.',
      'HoldfastFragile',
    ),
    advisory: true,
  },
  'versions-differ': {
    severity: 'note',
    cause: 'The processes run different releases',
    remedy: '"holdfast status" names the next step of the upgrade.',
  },
  'primaries-gathered': warning(
    'Too many primaries share a host',
    '"holdfast cluster failover <replica>" moves one to the host of that replica.',
  ),
  'not-recorded': warning(
    'The members are not recorded',
    '"holdfast members found" records those that run.',
    'HoldfastMembersUnrecorded',
  ),
  'not-a-member': warning(
    'A process is not in the record',
    'If it was removed, stop it; otherwise run "holdfast members add" or "holdfast members replace".',
    'HoldfastMembersUnrecorded',
  ),
  stranger: warning(
    'A process of another deployment is in the way',
    'Stop it, or correct the addresses in its configuration. If it has the address of a member, ' +
      'run "holdfast members replace <server> <new>".',
    'HoldfastStranger',
  ),
  'quorums-differ': warning('The sentinels have different quorums', 'SENTINEL SET makes them alike.'),
  'users-differ': warning(
    'The servers have different users',
    '"holdfast user set" makes them alike.',
    'HoldfastConfigDiffers',
  ),
  'settings-differ': warning(
    'The servers have different settings',
    '"holdfast config set" makes them alike.',
    'HoldfastConfigDiffers',
  ),
  'libraries-differ': warning(
    'The shards have different function libraries',
    'FUNCTION LOAD REPLACE with the right code makes them alike.',
  ),
  'backup-differs': warning(
    'A replica has another backup-to',
    'Set the same backup-to on all servers.',
    'HoldfastReplicaAstray',
  ),
  'backup-replaced': warning(
    'A server has started from a backup that the others did not get',
    '"holdfast restore --replace" gives it to all; removing the file ends the warning.',
    'HoldfastReplicaAstray',
  ),
  'writes-lost': {
    ...warning(
      'The last writes before a loss of power may be missing',
      'Check them with your applications. Then run "holdfast cli <server> quorum acknowledge-loss".',
      'HoldfastLossAccepted',
    ),
    advisory: true,
  },
  'node-replaced': warning(
    'Another node answers at the address of a member',
    'Run "holdfast cluster fix".',
    'HoldfastClusterNodeFailed',
  ),
  'nodes-moved': warning(
    'Nodes have old addresses of each other',
    'Run "holdfast cluster fix" with the addresses of all nodes.',
  ),
  'node-suspected': warning('Nodes do not reach another', NETWORK),
  'nodes-disagree': warning(
    'The nodes disagree',
    'If that lasts, check the cluster bus between them.',
    'HoldfastClusterViewsDiffer',
  ),
} satisfies Record<string, Row>
