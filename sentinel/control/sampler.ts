/**
 * Samples the load of the monitored servers and the lag of their replicas over the last quarter of an hour,
 * for the plots of the topology page. The sentinel's own INFO provides a point every ten seconds; while the
 * page is open, a separate connection provides one every second. The latest INFOs also show the sync sets.
 */
import type { ConnectionOptions } from 'node:tls'
import { Conversation } from '../../shared/io/net/conversation.ts'
import { type SyncSetSummary, summarizeSyncSet } from '../../shared/replication/sync-set-summary.ts'
import type { Instance, Master } from '../core/types.ts'
import type { Sentinel } from '../engine/sentinel.ts'

const PERIOD_MS = 1000
/** The page counts as open for this long after its last query. */
const INTEREST_MS = 10_000
const KEPT_MS = 900_000
const ANSWER_MS = 900

/** Wall-clock ms; commands per second; clients; bytes. */
export type LoadPoint = [at: number, operations: number, clients: number, memory: number]
/** Bytes that the replica has not acknowledged, and seconds since its last acknowledgement. */
export type LagPoint = [at: number, bytes: number, seconds: number]

export interface Series {
  load: LoadPoint[]
  /** Empty for a primary. */
  lag: LagPoint[]
}

interface Watched {
  readonly series: Series
  /** The fields of its latest INFO; null after it has failed to answer. */
  info: Record<string, string> | null
  /** The core's time of the last INFO that was used. */
  infoAt: number
  conversation: Promise<Conversation> | null
}

export class Sampler {
  private readonly sentinel: Sentinel
  private readonly secure: () => ConnectionOptions | null
  private readonly watched: Map<string, Watched>
  private readonly timer: NodeJS.Timeout
  private askedAt: number

  /** @param secure returns the current options for TLS with the servers; null: without TLS */
  constructor(sentinel: Sentinel, secure: () => ConnectionOptions | null) {
    this.sentinel = sentinel
    this.secure = secure
    this.watched = new Map()
    this.askedAt = 0
    this.timer = setInterval(() => this.tick(), PERIOD_MS).unref()
  }

  /** The points after `since` (wall-clock ms), by the server's host:port. */
  series(since: number): Record<string, Series> {
    this.noteInterest()
    const later = ([at]: LoadPoint | LagPoint): boolean => at > since
    return Object.fromEntries(
      [...this.watched].map(([address, { series }]) => {
        return [address, { load: series.load.filter(later), lag: series.lag.filter(later) }]
      }),
    )
  }

  /** By the name of the master; those without quorum writes are left out. */
  syncSets(): [name: string, set: SyncSetSummary][] {
    this.noteInterest()
    return [...this.sentinel.state.masters.values()].flatMap(({ name, primary, replicas }) => {
      const servers = [primary, ...replicas.values()].map(instance => {
        const { info } = this.of(addressOf(instance))
        return { address: addressOf(instance), info: instance.command.connected ? info : null }
      })
      const set = summarizeSyncSet(servers)
      return set === null ? [] : [[name, set]]
    })
  }

  private noteInterest(): void {
    if (Date.now() - this.askedAt > INTEREST_MS) this.tick(true)
    this.askedAt = Date.now()
  }

  close(): void {
    clearInterval(this.timer)
    for (const watched of this.watched.values()) hangUp(watched)
  }

  private tick(looked = Date.now() - this.askedAt < INTEREST_MS): void {
    const present = new Set<string>()
    for (const master of this.sentinel.state.masters.values()) {
      for (const instance of [master.primary, ...master.replicas.values()]) {
        present.add(addressOf(instance))
        const watched = this.of(addressOf(instance))
        if (looked) void this.ask(watched, master, instance)
        else hangUp(watched)
        if (instance.infoRefresh === watched.infoAt || instance.info === '') continue
        watched.infoAt = instance.infoRefresh
        if (looked) watched.info = Object.fromEntries(fieldsOf(instance.info))
        else this.take(addressOf(instance), instance.info)
      }
    }
    for (const [address, watched] of this.watched) {
      if (present.has(address)) continue
      hangUp(watched)
      this.watched.delete(address)
    }
  }

  private of(address: string): Watched {
    let watched = this.watched.get(address)
    if (watched === undefined) {
      watched = { series: { load: [], lag: [] }, info: null, infoAt: 0, conversation: null }
      this.watched.set(address, watched)
    }
    return watched
  }

  /** A server that does not reply leaves a gap, and is asked again a second later. */
  private async ask(watched: Watched, master: Master, instance: Instance): Promise<void> {
    const { host, port } = instance
    const first = watched.conversation === null
    const login = [master.authUser ?? '', master.authPass ?? ''] as const
    watched.conversation ??= Conversation.open({ host, port }, ANSWER_MS, login, this.secure())
    const { conversation } = watched
    try {
      // The first reply may take longer than a period; then this second already has a point.
      const info = await (await conversation).ask('INFO')
      if (typeof info === 'string') this.take(`${host}:${port}`, info)
    } catch {
      watched.info = null
      if (watched.conversation === conversation || first) watched.conversation = null
    }
  }

  private take(address: string, info: string): void {
    const fields = fieldsOf(info)
    this.of(address).info = Object.fromEntries(fields)
    const number = (name: string): number => Number(fields.get(name) ?? 0)
    const now = Date.now()
    const { load } = this.of(address).series
    load.push([now, number('instantaneous_ops_per_sec'), number('connected_clients'), number('used_memory')])
    forget(load, now)
    if (fields.get('role') !== 'master') return
    const end = number('master_repl_offset')
    for (let n = 0; fields.has(`slave${n}`); n++) {
      const replica = new URLSearchParams(fields.get(`slave${n}`)!.replaceAll(',', '&'))
      const at = `${replica.get('ip')}:${replica.get('port')}`
      const lag = this.watched.get(at)?.series.lag
      if (lag === undefined) continue
      lag.push([now, Math.max(0, end - Number(replica.get('offset'))), Number(replica.get('lag'))])
      forget(lag, now)
    }
  }
}

function fieldsOf(info: string): Map<string, string> {
  return new Map(info.split('\r\n').map(line => line.split(/:(.*)/, 2) as [string, string]))
}

function addressOf({ host, port }: Instance): string {
  return `${host}:${port}`
}

function forget(points: (LoadPoint | LagPoint)[], now: number): void {
  while (points.length > 0 && points[0]![0] < now - KEPT_MS) points.shift()
}

function hangUp(watched: Watched): void {
  void watched.conversation?.then(
    conversation => conversation.close(),
    () => {},
  )
  watched.conversation = null
}
