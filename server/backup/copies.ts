/**
 * Without a store, each server keeps a history on its own disk, and a restore reads them all as one. The
 * primary appoints nobody then. It only needs to know who waits for marks, and how far the histories reach,
 * since its own may just have begun. Replicas report in this form, which other primaries ignore:
 *
 *   REPLCONF ACK "history time"   the time of the last mark that it can restore; 0 while it has none
 */
import type { ReplicaPeer } from '../replication/replica-peer.ts'
import { SILENCE_MS } from './appointment.ts'

export function copyReport(timeMs: number): string {
  return `history ${timeMs}`
}

export class Copies {
  private readonly peers: ReadonlySet<ReplicaPeer>
  private readonly reports = new WeakMap<ReplicaPeer, { timeMs: number; heardAt: number }>()

  constructor(peers: ReadonlySet<ReplicaPeer>) {
    this.peers = peers
  }

  hear(peer: ReplicaPeer, text: string, now: number): void {
    const [, time] = /^history (\d{1,15})/.exec(text) ?? []
    if (time !== undefined && !peer.isReader) this.reports.set(peer, { timeMs: Number(time), heardAt: now })
  }

  /** The times that the replicas have lately reported. */
  times(now: number): number[] {
    const reports = [...this.peers].flatMap(peer => this.reports.get(peer) ?? [])
    return reports.filter(({ heardAt }) => now - heardAt < SILENCE_MS).map(({ timeMs }) => timeMs)
  }
}
