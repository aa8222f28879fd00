/**
 * `--follow`: copies the keys that change. Large ones have a loop of their own, so that they hold up no
 * others. All but the smallest wait in a backlog, which limits how much the source is read.
 */

import { nowMs, sleep } from '../../core/io/ports.ts'
import { count, warn } from '../../core/output/output.ts'
import { Backlog } from './backlog.ts'
import { ANY_DB, Changes } from './changes.ts'
import { Copy } from './copy.ts'
import type { Definitions } from './definitions.ts'
import { Faults } from './passes.ts'
import type { Route } from './route.ts'
import { Sweeper } from './sweeper.ts'
import { sizesOf } from './whole.ts'
import { WriteMeter } from './write-meter.ts'

const IDLE_MS = 50
const LOOK_MS = 5000
const WARNINGS_MAX = 64
/** How often a source that is written to is asked for its memory, libraries and indexes. */
const SURVEY_MS = 60_000
/** After a large key, the source rests for so many times as long as that took. */
const REST = 2
/** The shortest write pays for a key of this size. */
const TINY_BYTES = 256
/** Between two looks at the backlog, which sort it. */
const BACKLOG_MS = { least: 250, perKey: 0.02 }

export class Follower {
  private readonly route: Route
  private readonly changes: Changes
  private readonly definitions: Definitions
  private readonly backlog = new Backlog()
  private readonly meter: WriteMeter
  private backlogDueMs = 0
  private surveyedMs = nowMs()
  private readonly large = new Changes()
  /** The large key that is being copied. No newer value may be written before it. */
  private busy: [db: number, keys: string[]] | null = null
  /** Those in which the source has had keys. */
  private readonly dbs = new Set<number>()
  private readonly told = new Set<string>()
  private readonly failed = new AbortController()
  private readonly signal: AbortSignal
  private heard = 0
  private lastLine = ''

  constructor(route: Route, changes: Changes, definitions: Definitions, cutOver: AbortSignal) {
    this.route = route
    this.changes = changes
    this.definitions = definitions
    this.meter = new WriteMeter(route.source, changes)
    this.signal = AbortSignal.any([cutOver, this.failed.signal])
  }

  /** Until the cut-over. */
  async run(): Promise<void> {
    const { route, changes, backlog } = this
    for (const db of await route.databases(route.source)) this.dbs.add(db)
    await this.meter.measure()
    const isDue = (): boolean => backlog.size > 0 && nowMs() > this.backlogDueMs
    await Promise.all([
      this.repeat(
        () => (isDue() ? this.copyBacklog(changes.lastWriteMs) : this.sortChanges()),
        () => changes.size === 0 && changes.failure === null && !isDue(),
      ),
      this.repeat(
        () => this.copyLarge(),
        (ms, tookMs) => this.large.size === 0 || ms < REST * tookMs,
      ),
      this.repeat(
        () => this.look(),
        ms => !changes.needsDefinitions && ms < LOOK_MS,
      ),
      new Sweeper(route, changes, this.signal).run(),
    ]).finally(() => this.failed.abort())
    // The comparison would read these twice, and with --merge it deletes none.
    for (const end = this.heard + changes.size; this.heard < end && changes.size > 0;)
      await this.sortChanges()
    await this.copyBacklog(-Infinity)
    while (this.large.size > 0) await this.copyLarge()
  }

  private async repeat(
    work: () => Promise<void>,
    rests: (ms: number, tookMs: number) => boolean,
  ): Promise<void> {
    for (let end = nowMs(), tookMs = 0; !this.signal.aborted;) {
      const start = nowMs()
      if (rests(start - end, tookMs)) await sleep(IDLE_MS)
      else {
        await work()
        end = nowMs()
        tookMs = end - start
      }
    }
  }

  /** Copies the tiny keys of a batch, and leaves the others to the backlog. */
  private async sortChanges(): Promise<void> {
    const { route, changes, dbs, backlog } = this
    const { source } = route
    if (changes.failure !== null) throw changes.failure
    const [named, keys] = changes.take(route.batchKeys)!
    if (named === ANY_DB) for (const db of await route.databases(route.source)) dbs.add(db)
    else if ((route.origin.db ?? named) !== named) return
    else dbs.add(named)
    await route.rate.spend(keys.length)
    for (const db of named === ANY_DB ? dbs : [named]) {
      // The key may have been in a database that is empty again, and the target's of that name be its own.
      const mayBeForeign = named === ANY_DB && route.flags.merge
      const types = mayBeForeign ? await source.askEach(db, ['TYPE'], keys) : []
      const own = keys.filter((_, at) => types[at] !== 'none')
      const tiny = new Map<string, number>()
      for (const [at, bytes] of (await sizesOf(source, db, own)).entries()) {
        if (bytes <= TINY_BYTES) tiny.set(own[at]!, bytes)
        else backlog.add(db, own[at]!, bytes, nowMs())
      }
      for (const key of tiny.keys()) backlog.delete(db, key)
      await this.copySmall(db, [...tiny.keys()], tiny)
    }
    this.heard += keys.length
  }

  private async copyBacklog(lastWriteMs: number): Promise<void> {
    const { route, backlog } = this
    backlog.earn(this.meter.take())
    for (const [db, all] of Map.groupBy(backlog.take(nowMs(), lastWriteMs), ({ db }) => db))
      while (all.length > 0) {
        const some = all.splice(0, route.batchKeys)
        const keys = some.map(({ key }) => key)
        const paid = some.reduce((sum, { bytes }) => sum + bytes, route.source.traffic.receivedBytes)
        await route.rate.spend(keys.length)
        // The replies for a large key would be charged again.
        const wasAlone = this.busy === null && this.large.size === 0
        await this.copySmall(db, keys)
        if (wasAlone) backlog.charge(route.source.traffic.receivedBytes - paid)
      }
    this.backlogDueMs = nowMs() + BACKLOG_MS.least + BACKLOG_MS.perKey * backlog.size
  }

  private async copySmall(db: number, keys: string[], sizes?: Map<string, number>): Promise<void> {
    const busy = this.busy?.[0] === db ? this.busy[1][0] : undefined
    const free = keys.filter(key => key !== busy)
    const copy = new Copy(this.route, db)
    await copy.runSmall(free, sizes && free.map(key => sizes.get(key)!))
    for (const key of [...copy.large, ...keys.filter(key => key === busy)]) this.large.add(db, key)
    this.tellFaults(db, copy)
  }

  private async copyLarge(): Promise<void> {
    const { source } = this.route
    this.busy = this.large.take(1)!
    const [db, keys] = this.busy
    const paid = (await sizesOf(source, db, keys))[0]! + source.traffic.receivedBytes
    this.tellFaults(db, await new Copy(this.route, db).run(keys))
    this.backlog.charge(source.traffic.receivedBytes - paid)
    this.busy = null
  }

  private async look(): Promise<void> {
    const { route, changes, definitions, backlog, meter } = this
    await route.expectSteady()
    await meter.measure()
    backlog.earn(meter.take())
    backlog.fade()
    if (changes.lastWriteMs > this.surveyedMs + SURVEY_MS) {
      this.surveyedMs = nowMs()
      changes.needsDefinitions ||= !changes.areComplete || definitions.faults.length > 0
      await route.apportion(await route.source.infos('memory'))
    }
    if (changes.needsDefinitions) {
      changes.needsDefinitions = false
      await definitions.carry(route)
    }
    for (const fault of definitions.faults) this.tellOnce(fault, fault)
    const waiting = changes.size + backlog.size + this.large.size + (this.busy === null ? 0 : 1)
    const line = `Following: ${count(this.heard, 'changed key')}, ${waiting} waiting.`
    if (!route.flags.quiet && line !== this.lastLine) warn(line)
    this.lastLine = line
  }

  private tellFaults(db: number, copy: Copy): void {
    for (const [key, fault] of copy.faults) {
      const one = new Faults()
      one.add(db, key, fault)
      // Such a key has changed while it was read, and comes again.
      if (!/WRONGTYPE|no such key/.test(fault)) this.tellOnce(fault, one.lines[0]!)
    }
  }

  private tellOnce(kind: string, line: string): void {
    if (this.told.has(kind) || this.told.size === WARNINGS_MAX) return
    this.told.add(kind)
    warn(line)
  }
}
