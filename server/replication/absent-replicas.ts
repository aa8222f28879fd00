/**
 * The replicas that have left, and that do not knock (shared/resp/knock.ts): Redis and Valkey.
 * Beyond `maxclients` their first request looks like an application's, so only their hosts tell them.
 */
import type { Client } from '../../shared/client/client.ts'
import { ReplicaPeer } from './replica-peer.ts'

const AWAITED_MS = 3_600_000
const AWAITED_MAX = 64

export class AbsentReplicas {
  private readonly present: ReadonlySet<ReplicaPeer>
  private readonly nowMs: () => number
  /** By host and listening port, the oldest first. */
  private readonly awaited = new Map<string, { readonly host: string; readonly untilMs: number }>()

  constructor(present: ReadonlySet<ReplicaPeer>, nowMs: () => number) {
    this.present = present
    this.nowMs = nowMs
  }

  closed({ replication: peer }: Client): void {
    if (!(peer instanceof ReplicaPeer) || peer.state === 'none' || peer.port === 0) return
    const { awaited } = this
    awaited.delete(placeOf(peer))
    if (peer.isHoldfast) return
    awaited.set(placeOf(peer), { host: hostOf(peer), untilMs: this.nowMs() + AWAITED_MS })
    if (awaited.size > AWAITED_MAX) awaited.delete(awaited.keys().next().value!)
  }

  hasOneAt(host: string | undefined): boolean {
    const back = new Set([...this.present].map(placeOf))
    const now = this.nowMs()
    return [...this.awaited].some(
      ([place, each]) => each.host === host && each.untilMs > now && !back.has(place),
    )
  }
}

function hostOf({ client }: ReplicaPeer): string {
  return client.addr.replace(/^\[?(.*?)\]?:\d+$/, '$1')
}

function placeOf(peer: ReplicaPeer): string {
  return `${hostOf(peer)} ${peer.port}`
}
