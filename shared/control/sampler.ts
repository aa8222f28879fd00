/**
 * Samples the load, memory, latency and lag of servers over the last quarter of an hour, for the
 * topology pages. While a page is open, a connection to each server provides a point every second.
 */

import { type ClockOffset, clockOffset, UNKNOWN_OFFSET, withClock } from '../health/clocks.ts'
import type { Fields } from '../health/fields.ts'
import { lacksDirective, MIN_REPLICAS } from '../health/process.ts'
import { KEPT_MS, latencyBetween, noSeries, pointsAfter, type Series } from '../health/series.ts'
import { beat } from '../io/beat.ts'
import type { Conversation } from '../io/net/conversation.ts'
import { knock } from '../resp/knock.ts'

const PERIOD_MS = 1000
/** The page counts as open for this long after its last query. */
const INTEREST_MS = 10_000
/** A latency over a longer time says nothing about its end. */
const MEAN_OVER_MS = 120_000
export const ANSWER_MS = 900
/** Each refusal is an entry in the server's ACL LOG. */
const AFTER_REFUSAL_MS = 30_000
/** The thread that reads the replies has other work, so more servers than this take turns. */
const ASKED_PER_PERIOD = 64
const NOT_ASKED = 'its turn has not come yet'

export type Channel = Pick<Conversation, 'ask' | 'close'>

export interface Source {
  /** host:port */
  readonly address: string
  /** Other addresses under which its primary may list it. */
  readonly aliases?: readonly string[]
  /** An INFO that the process has for other reasons, and the time of its arrival; 0 if it is outdated. */
  readonly overheard?: { readonly info: string; readonly at: number }
  open(): Promise<Channel>
}

interface Watched {
  readonly series: Series
  info: Fields | null
  /** The INFO of the last point. */
  plotted: Fields
  clock: ClockOffset
  aliases: readonly string[]
  overheardAt: number
  /** When it refused the login or INFO; 0 if it has answered since. */
  refusedAt: number
  /** Why it has last failed to answer. */
  failure: string
  /** The directives that its conditions are derived from, if it reports none; null if it has refused them. */
  directives: Fields | null
  channel: Promise<Channel> | null
}

export class Sampler {
  private readonly sources: () => Source[]
  private readonly watched = new Map<string, Watched>()
  private readonly timer = beat.every(PERIOD_MS, () => this.tick())
  private askedAt = 0
  private ticks = 0
  private roles = ''
  /** The questions with which an interest has begun, or that have followed a change of roles. */
  private first: Promise<unknown> = Promise.resolve()

  /** @param sources returns the servers as they are now */
  constructor(sources: () => Source[]) {
    this.sources = sources
  }

  /** The points after `since` (wall-clock ms), by the server's host:port. */
  series(since: number): Record<string, Series> {
    this.noteInterest()
    return Object.fromEntries(
      [...this.watched].map(([address, { series }]) => [address, pointsAfter(since, series)]),
    )
  }

  /** The fields of a server's latest INFO; null after it has failed to answer. */
  info(address: string): Fields | null {
    this.noteInterest()
    return this.watched.get(address)?.info ?? null
  }

  /**
   * Resolves when the servers have been asked lately, and since the last change of roles: an INFO from before
   * a failover would contradict them.
   * @param roles returns texts that change with them
   */
  async refresh(roles: () => string[]): Promise<void> {
    for (let round = 0; round < 2; round++) {
      const now = roles().join()
      this.noteInterest(now !== this.roles)
      this.roles = now
      await this.first
    }
  }

  /** Like `info`, with the reason for a lack of it. */
  answer(address: string): Fields | Error {
    const { clock = UNKNOWN_OFFSET, directives, failure = NOT_ASKED } = this.watched.get(address) ?? {}
    const info = this.info(address)
    if (info !== null) return withClock({ ...info, ...directives }, clock)
    const error = new Error(`${address} cannot be asked: ${failure.replace(/\.$/, '')}.`)
    return this.isRefused(address) ? Object.assign(error, { isRefusal: true }) : error
  }

  isRefused(address: string): boolean {
    return (this.watched.get(address)?.refusedAt ?? 0) > 0
  }

  private noteInterest(isOutdated = false): void {
    if (isOutdated || Date.now() - this.askedAt > INTEREST_MS) this.first = Promise.all(this.tick(true))
    this.askedAt = Date.now()
  }

  close(): void {
    this.timer.cancel()
    for (const watched of this.watched.values()) hangUp(watched)
  }

  private tick(looked = Date.now() - this.askedAt < INTEREST_MS): Promise<void>[] {
    const asked: Promise<void>[] = []
    const sources = new Map(this.sources().map(source => [source.address, source]))
    const turns = Math.ceil(sources.size / ASKED_PER_PERIOD)
    let turn = this.ticks++
    for (const [address, source] of sources) {
      const watched = this.of(address)
      const { aliases = [], overheard } = source
      watched.aliases = aliases
      if (!looked) hangUp(watched)
      else if (turn++ % turns === 0) asked.push(this.ask(watched, source))
      if (!looked && overheard === undefined) watched.info = null
      if (!overheard?.info || overheard.at === 0 || overheard.at === watched.overheardAt) continue
      watched.overheardAt = overheard.at
      if (looked) watched.info ??= fieldsOf(overheard.info)
      else this.take(watched, overheard.info)
    }
    for (const [address, watched] of this.watched) {
      if (sources.has(address)) continue
      hangUp(watched)
      this.watched.delete(address)
    }
    return asked
  }

  private of(address: string): Watched {
    return this.watched.getOrInsertComputed(address, () => ({
      series: noSeries(),
      plotted: {},
      info: null,
      clock: UNKNOWN_OFFSET,
      aliases: [],
      overheardAt: 0,
      refusedAt: 0,
      failure: NOT_ASKED,
      directives: {},
      channel: null,
    }))
  }

  /** A server that does not reply leaves a gap, and is asked again a second later. */
  private async ask(watched: Watched, source: Source): Promise<void> {
    if (Date.now() - watched.refusedAt < AFTER_REFUSAL_MS) return
    watched.channel ??= source.open()
    const { channel } = watched
    try {
      const askedAt = performance.now()
      const info = await (await channel).ask(knock('INFO'))
      if (info instanceof Error) throw info
      if (typeof info === 'string') this.take(watched, info)
      watched.clock = clockOffset(watched.info?.server_time_usec, askedAt, performance.now())
      if (watched.directives !== null && lacksDirective(watched.info ?? {})) {
        const pair = await (await channel).ask('CONFIG', 'GET', MIN_REPLICAS)
        watched.directives = Array.isArray(pair) ? { [MIN_REPLICAS]: String(pair[1]) } : null
      }
    } catch (error) {
      if (isRefusal(error)) watched.refusedAt = Date.now()
      watched.failure = (error as Error).message
      watched.info = null
      if (watched.channel === channel) hangUp(watched)
    }
  }

  private take(watched: Watched, info: string): void {
    const fields = fieldsOf(info)
    watched.info = fields
    watched.refusedAt = 0
    const number = (name: string): number => Number(fields[name] ?? 0)
    const now = Date.now()
    const { load, memory, latency } = watched.series
    const keys = info.matchAll(/^db\d+:keys=(\d+)/gm).reduce((sum, [, count]) => sum + Number(count), 0)
    load.push([
      now,
      number('instantaneous_ops_per_sec'),
      number('connected_clients'),
      number('used_memory'),
      keys,
    ])
    if ('backup_age_seconds' in fields) load.at(-1)![5] = number('backup_age_seconds')
    memory.push([now, number('used_memory') - number('mem_not_counted_for_evict'), number('maxmemory')])
    const usec = now - (load.at(-2)?.[0] ?? 0) > MEAN_OVER_MS ? null : latencyBetween(watched.plotted, fields)
    if (usec !== null) latency.push([now, usec])
    watched.plotted = fields
    for (const points of [load, memory, latency]) forget(points, now)
    if (fields.role !== 'master') return
    const end = number('master_repl_offset')
    for (let n = 0; `slave${n}` in fields; n++) {
      const replica = new URLSearchParams(fields[`slave${n}`]!.replaceAll(',', '&'))
      const at = `${replica.get('ip')}:${replica.get('port')}`
      const listed = this.watched.get(at) ?? this.watched.values().find(({ aliases }) => aliases.includes(at))
      const lag = listed?.series.lag
      if (lag === undefined) continue
      lag.push([now, Math.max(0, end - Number(replica.get('offset'))), Number(replica.get('lag'))])
      forget(lag, now)
    }
  }
}

function isRefusal(answer: unknown): boolean {
  return answer instanceof Error && /^(NOAUTH|NOPERM|WRONGPASS)/.test(answer.message)
}

function fieldsOf(info: string): Fields {
  return Object.fromEntries(info.split('\r\n').map(line => line.split(/:(.*)/, 2)))
}

function forget(points: Series[keyof Series], now: number): void {
  while (points.length > 0 && points[0]![0] < now - KEPT_MS) points.shift()
}

function hangUp(watched: Watched): void {
  void watched.channel?.then(
    channel => channel.close(),
    () => {},
  )
  watched.channel = null
}
