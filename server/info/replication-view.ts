/** The server's replicas and its primary, as operators see them. */
import type { Replication } from '../replication/replication.ts'

/** One of our replicas. */
export interface ReplicaInfo {
  ip: string
  port: number
  /** wait_bgsave, send_bulk or online. */
  state: string
  /** The last offset that the replica acknowledged. */
  offset: number
  lagSeconds: number
}

/** A replica's view of its primary. */
export interface PrimaryInfo {
  host: string
  port: number
  linkUp: boolean
  /** -1 without a link. */
  lastIoSecondsAgo: number
  syncInProgress: boolean
  /** slave_repl_offset. */
  offset: number
  readOnly: boolean
  /** The command of the primary that could not be applied, or null. */
  divergedAt: string | null
  /** The last full sync could not be loaded. */
  syncRefused: boolean
  waitsForDisk: boolean
}

export function replicaInfo({ primary, wiring }: Replication): ReplicaInfo[] {
  const now = wiring.now()
  return [...primary.peers]
    .filter(peer => peer.state !== 'none' && !peer.isStandby)
    .map(peer => ({
      ip: peer.ip,
      port: peer.port,
      state: peer.state,
      offset: peer.ackOffset,
      lagSeconds: peer.state === 'online' ? peer.lagSeconds(now) : 0,
    }))
}

/** Null on a primary. */
export function primaryInfo({ link, wiring }: Replication): PrimaryInfo | null {
  if (link.phase === 'none') return null
  const { divergence, replicationLog, settings } = wiring.server
  return {
    host: link.host,
    port: link.port,
    linkUp: link.phase === 'connected',
    lastIoSecondsAgo: link.phase === 'connected' ? wholeSeconds(wiring.now() - link.lastIo) : -1,
    syncInProgress: link.phase === 'transfer',
    // Sentinels choose by this.
    offset: link.former.isAway ? 0 : replicationLog.end,
    readOnly: settings.replicaReadOnly,
    divergedAt: divergence.command,
    syncRefused: link.payloadRefused,
    waitsForDisk: link.waitsForDisk,
  }
}

export function wholeSeconds(ms: number): number {
  return Math.max(0, Math.floor(ms / 1000))
}
