/** Copies what the core needs to know out of the live server. */
import { PING } from '../replication/keepalives.ts'
import type { Replication } from '../replication/replication.ts'
import type { Facts, Offsets, Setting } from './core/facts.ts'
import type { Founding } from './founding.ts'
import type { SelfNomination } from './self-nomination.ts'

export class Observer {
  /** Filled again for each step, because a turn with writes takes several. */
  private readonly facts: Offsets & { setting: Setting }
  private readonly replication: Replication
  private readonly founding: Founding
  private readonly nomination: SelfNomination

  constructor(replication: Replication, founding: Founding, nomination: SelfNomination) {
    this.nomination = nomination
    this.replication = replication
    this.founding = founding
    this.facts = {
      now: 0,
      end: 0,
      complete: 0,
      replid: '',
      isKnown: false,
      branches: [],
      secondId: '',
      secondEnd: -1,
      hasFile: false,
      hasBase: false,
      isFileSuspect: false,
      written: -1,
      synced: -1,
      commit: { offset: -1, recentOffset: -1, target: -1, stalledMs: 0, waiting: 0 },
      isReplica: false,
      isLoading: false,
      setting: this.setting(),
    }
  }

  /** With the last setting, and by default with the last time. */
  offsets(now: number = this.facts.now): Facts {
    const { facts, replication } = this
    const { history, server } = replication
    const { confirmation, replicationLog: log } = server
    const { commit, file } = confirmation
    facts.now = now
    facts.end = log.end
    // The log's `committed` is the end of its last whole transaction, not the quorum's commit offset.
    facts.complete = log.committed
    facts.replid = history.id
    facts.isKnown = history.known
    facts.branches = log.ancestry.branches
    facts.secondId = history.secondId
    facts.secondEnd = history.secondOffset - 1
    facts.hasFile = file.enabled
    facts.hasBase = file.progress !== null
    facts.isFileSuspect = file.suspect
    facts.written = file.progress?.offset ?? -1
    facts.synced = confirmation.synced
    facts.commit.offset = commit.offset
    facts.commit.recentOffset = commit.recentOffset
    facts.commit.target = commit.target
    facts.commit.stalledMs = commit.stalledMs
    facts.commit.waiting = commit.waiting
    facts.isReplica = replication.isReplica()
    facts.isLoading = server.loading
    return facts
  }

  all(now: number): Facts {
    this.facts.setting = this.setting()
    return this.offsets(now)
  }

  private setting(): Setting {
    const { roster, shard, site } = this.founding
    const { link, primary, server, wiring } = this.replication
    const { settings, store } = server
    const isLinkUp = this.replication.linkUp()
    return {
      ownAddress: { host: store.text('replica-announce-ip'), port: wiring.ownPort() },
      zone: roster.zone || undefined,
      primary: { host: link.host, port: link.port },
      primaryConnection: link.client?.id ?? null,
      isLinkUp,
      isCopying: isLinkUp || link.phase === 'transfer',
      waitsForDisk: link.waitsForDisk,
      objection: site?.objection ?? null,
      feeds: [...primary.peers].map(peer => {
        const mayJoin = peer.knowsQuorum && peer.port !== 0 && !roster.isStranger(peer)
        const address = mayJoin ? { host: peer.ip, port: peer.port } : null
        return { connection: peer.client.id, received: peer.received, address }
      }),
      voters: roster.voters,
      isAnnounced: store.bool('replica-announced'),
      leaseMs: store.number('quorum-lease'),
      timeoutMs: settings.quorumTimeoutMillis,
      priority: this.nomination.priority,
      afterPowerLoss: store.text('quorum-after-power-loss'),
      entryBytes: PING.length,
      inCluster: shard !== null,
      isShardSettled: shard?.isSettled !== false,
    }
  }
}
