/** The directives of the cluster, as its core wants them. */
import type { ConfigStore } from '../../../shared/config/store.ts'
import { type DeploymentRecord, votersOf } from '../../../shared/replication/deployment.ts'
import type { Options, Standing } from '../../cluster/core/options.ts'
import { TICK_MS } from '../../cluster/core/step.ts'
import { BUS_PORT_OFFSET, isAddress, isHumanName, isIpv4, isIpv6 } from '../../cluster/names.ts'

/** The port on which the bus is to listen; it may be out of range. */
export function busPortOf(store: ConfigStore): number {
  const base = store.number(store.bool('tls-cluster') ? 'tls-port' : 'port')
  return store.number('cluster-port') || base + BUS_PORT_OFFSET
}

/** The directives whose texts the other nodes would refuse or skip, each with its rule. */
export const ANNOUNCED_TEXTS: Readonly<Record<string, [(text: string) => boolean, string]>> = {
  'cluster-announce-ip': [isAddress, 'an IP address, or a host name of up to 45 characters'],
  'cluster-announce-client-ipv4': [isIpv4, 'an IPv4 address'],
  'cluster-announce-client-ipv6': [isIpv6, 'an IPv6 address'],
  'cluster-announce-human-nodename': [isHumanName, 'a short name without spaces, commas, quotes or ='],
}

/** Null if all of them are valid. */
export function invalidAnnouncement(store: ConfigStore): { name: string; reason: string } | null {
  for (const [name, [isValid, rule]] of Object.entries(ANNOUNCED_TEXTS)) {
    if (store.text(name) !== '' && !isValid(store.text(name))) return { name, reason: `must be ${rule}` }
  }
  return null
}

export function standingIn(record: DeploymentRecord | null, memberId: string): Standing {
  if (record === null) return null
  const entry = votersOf(record).find(({ id }) => id === memberId)
  return entry === undefined ? 'learner' : entry.drained ? 'drained' : 'voter'
}

/** `busPort` is the one that was opened at the start: it does not move with `port`. */
export function optionsOf(store: ConfigStore, busPort: number, standing: Standing = null): Options {
  // Redis looks for silent nodes only at its ticks, so a shorter timeout works there.
  const nodeTimeout = Math.max(store.number('cluster-node-timeout'), TICK_MS)
  const validity = store.bool('cache-mode') ? 0 : store.number('cluster-replica-validity-factor')
  // The first node timeout passes before a failure is even known.
  const dataAgeMax = store.number('repl-ping-replica-period') * 1000 + nodeTimeout * (validity + 1)
  return {
    nodeTimeout,
    pingInterval: store.number('cluster-ping-interval') || nodeTimeout / 2,
    manualFailoverTimeout: store.number('cluster-manual-failover-timeout'),
    banTime: store.number('cluster-blacklist-ttl') * 1000,
    dataAgeMax: validity === 0 ? Number.POSITIVE_INFINITY : dataAgeMax,
    gossipPercent: store.number('cluster-message-gossip-perc'),
    migrationBarrier: store.number('cluster-migration-barrier'),
    allowsReplicaMigration: store.bool('cluster-allow-replica-migration') && standing === null,
    requiresFullCoverage: store.bool('cluster-require-full-coverage'),
    noFailover: store.bool('cluster-replica-no-failover') || standing === 'learner',
    noFailoverIfEmpty: store.text('cluster-replica-no-failover') === 'if-empty',
    standing,
    fastFailover: store.bool('cluster-fast-failover'),
    isCache: store.bool('cache-mode'),
    tls: store.bool('tls-cluster'),
    announced: {
      ip: store.text('cluster-announce-ip'),
      tcpPort: store.number('cluster-announce-port') || store.number('port'),
      tlsPort: store.number('cluster-announce-tls-port') || store.number('tls-port'),
      busPort: store.number('cluster-announce-bus-port') || busPort,
      hostname: store.text('cluster-announce-hostname'),
      humanName: store.text('cluster-announce-human-nodename'),
      clientIpv4: store.text('cluster-announce-client-ipv4'),
      clientIpv6: store.text('cluster-announce-client-ipv6'),
      clientPort: store.number('cluster-announce-client-port'),
      clientTlsPort: store.number('cluster-announce-client-tls-port'),
    },
  }
}
