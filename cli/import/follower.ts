/**
 * `--follow`: copies the keys that change. Large ones have a loop of their own, so that they hold up no
 * others. A third loop compares all keys now and then, for the changes that nothing announces.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { count, warn } from '../tools/output.ts'
import { isDraft } from './builder.ts'
import { ANY_DB, Changes } from './changes.ts'
import { Comparison } from './comparison.ts'
import { Copy } from './copy.ts'
import type { Definitions } from './definitions.ts'
import { BATCH_KEYS, Faults, findStrays, walk } from './passes.ts'
import type { Route } from './route.ts'

const IDLE_MS = 20
const LOOK_MS = 5000
const WARNINGS_MAX = 64
/** After a large key or a comparison, the source rests for so many times as long as that took. */
const REST = { large: 2, sweep: 10 }

export class Follower {
  private readonly route: Route
  private readonly changes: Changes
  private readonly definitions: Definitions
  private readonly large = new Changes()
  /** The large key that is being copied. No newer value may be written before it. */
  private busy: [db: number, keys: string[]] | null = null
  /** Those in which the source has had keys. */
  private readonly dbs = new Set<number>()
  private readonly told = new Set<string>()
  private readonly failed = new AbortController()
  private readonly signal: AbortSignal
  private copied = 0
  private lastLine = ''

  constructor(route: Route, changes: Changes, definitions: Definitions, cutOver: AbortSignal) {
    this.route = route
    this.changes = changes
    this.definitions = definitions
    this.signal = AbortSignal.any([cutOver, this.failed.signal])
  }

  /** Until the cut-over. */
  async run(): Promise<void> {
    const { changes } = this
    for (const db of await this.route.databases(this.route.source)) this.dbs.add(db)
    await Promise.all([
      this.repeat(
        () => this.copySmall(),
        () => changes.size === 0 && changes.failure === null,
      ),
      this.repeat(
        () => this.copyLarge(),
        (ms, tookMs) => this.large.size === 0 || ms < REST.large * tookMs,
      ),
      this.repeat(
        () => this.sweep(),
        (ms, tookMs) => !changes.needsSweep && ms < LOOK_MS + REST.sweep * tookMs,
      ),
      this.repeat(
        () => this.look(),
        ms => !changes.needsDefinitions && ms < LOOK_MS,
      ),
    ]).finally(() => this.failed.abort())
    // These are known to differ, so the comparison need not read them twice.
    for (let left = Math.ceil(changes.size / BATCH_KEYS); left > 0; left--) await this.copySmall()
    while (this.large.size > 0) await this.copyLarge()
  }

  private async repeat(
    work: () => Promise<void>,
    rests: (ms: number, tookMs: number) => boolean,
  ): Promise<void> {
    for (let end = performance.now(), tookMs = 0; !this.signal.aborted; ) {
      const start = performance.now()
      if (rests(start - end, tookMs)) await sleep(IDLE_MS)
      else {
        await work()
        end = performance.now()
        tookMs = end - start
      }
    }
  }

  private async copySmall(): Promise<void> {
    const { route, changes, dbs } = this
    if (changes.failure !== null) throw changes.failure
    const [named, keys] = changes.take(route.rate.portion(BATCH_KEYS))!
    if (named === ANY_DB) for (const db of await route.databases(route.source)) dbs.add(db)
    else if ((route.origin.db ?? named) !== named) return
    else dbs.add(named)
    await route.rate.spend(keys.length)
    for (const db of named === ANY_DB ? dbs : [named]) {
      // The key may have been in a database that is empty again, and the target's of that name be its own.
      const mayBeForeign = named === ANY_DB && route.flags.merge
      const types = mayBeForeign ? await route.source.askEach(db, ['TYPE'], keys) : []
      const busy = this.busy?.[0] === db ? this.busy[1][0] : undefined
      const copy = new Copy(route, db)
      await copy.runSmall(keys.filter((key, at) => key !== busy && types[at] !== 'none'))
      for (const key of [...copy.large, ...keys.filter(key => key === busy)]) this.large.add(db, key)
      this.tellFaults(db, copy)
    }
    this.copied += keys.length
  }

  private async copyLarge(): Promise<void> {
    this.busy = this.large.take(1)!
    const [db, keys] = this.busy
    this.tellFaults(db, await new Copy(this.route, db).run(keys))
    this.busy = null
  }

  /** It writes nothing itself, and so cannot overtake the other loops. */
  private async sweep(): Promise<void> {
    const { route, changes, signal } = this
    const note = async (db: number, keys: Iterable<string>): Promise<void> => {
      while (changes.isCrowded && !signal.aborted) await sleep(IDLE_MS)
      for (const key of keys) if (!isDraft(key)) changes.add(db, key)
    }
    changes.needsSweep = false
    if (!route.flags.merge) await findStrays(route, { signal }, note)
    await walk(route, route.source, { signal }, async (db, keys) =>
      note(db, (await new Comparison(route, db).run(keys)).faults.keys()),
    )
  }

  private async look(): Promise<void> {
    const { route, changes, definitions } = this
    changes.needsDefinitions = false
    await route.expectSteady()
    await definitions.carry(route)
    for (const fault of definitions.faults) this.tellOnce(fault, fault)
    const waiting = changes.size + this.large.size + (this.busy === null ? 0 : 1)
    const line = `Following: ${count(this.copied, 'changed key')} copied, ${waiting} waiting.`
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
