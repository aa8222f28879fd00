/** The server as the core reads it. */
import { printBranches } from '../log/ancestry.ts'
import { PING } from '../replication/keepalives.ts'
import type { ReplicaPeer } from '../replication/replica-peer.ts'
import type { Replication } from '../replication/replication.ts'
import type { Facts } from './core/step.ts'
import type { Founding } from './founding.ts'
import type { MemberLink, MemberLinks } from './member-links.ts'

export function factsOf(replication: Replication, links: MemberLinks, founding: Founding): Facts {
  const { history, link, primary, server, wiring } = replication
  const { confirmation, store } = server
  return {
    log: server.replicationLog,
    history,
    aof: confirmation,
    commit: confirmation.commit,
    primary: link,
    random: server.random,
    entryBytes: PING.length,
    branches: () => printBranches(server.replicationLog.ancestry.branches),
    sharedEnd: replid => Math.min(history.sharedEnd(replid), server.replicationLog.end),
    ownAddress: () => ({ host: store.text('replica-announce-ip'), port: wiring.ownPort() }),
    link: (address): MemberLink => links.to(address),
    isReplica: () => replication.isReplica(),
    isLoading: () => server.loading,
    isLinkUp: () => replication.linkUp(),
    isCopying: () => replication.linkUp() || link.phase === 'transfer',
    primaryConnection: () => link.client,
    waitsForDisk: () => link.waitsForDisk,
    replicas: () =>
      [...primary.peers]
        .filter(peer => peer.knowsQuorum && peer.port !== 0 && !founding.roster.isStranger(peer))
        .map(({ ip, port }) => ({ host: ip, port })),
    isConnected: feed => primary.peers.has(feed as ReplicaPeer),
    isEmpty: () => server.keyspace.keys() === 0 && server.scripts.functions().codes().length === 0,
    mayHaveLostSet: () => founding.isCounting && founding.shard === null,
    isAnnounced: () => store.bool('replica-announced'),
    leaseMs: () => store.number('quorum-lease'),
    voters: () => founding.roster.voters,
    minServers: () => founding.roster.voters?.length ?? store.number('quorum-min-servers'),
    timeoutMs: () => server.settings.quorumTimeoutMillis,
    inCluster: () => founding.shard !== null,
    isShardSettled: () => founding.shard?.isSettled !== false,
    describeShard: () => founding.shard?.describe(),
  }
}
