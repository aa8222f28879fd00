/** Walks over all keys of a side: to copy them, to find those that only the target has, or to compare. */

import type { Info } from '../../core/connect/info.ts'
import { errorIn, pairsIn } from '../../core/connect/values.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { KeysByType } from '../../core/files/keys-by-type.ts'
import { keyText } from '../../core/files/rdb-file.ts'
import { sleep } from '../../core/io/ports.ts'
import { count } from '../../core/output/output.ts'
import { Progress } from '../../core/output/progress.ts'
import { isDraft } from './builder.ts'
import { Comparison } from './comparison.ts'
import { Copy } from './copy.ts'
import type { Definitions } from './definitions.ts'
import { BY_TRACKING } from './feeds.ts'
import type { Route } from './route.ts'
import { Batch, brief, type Side } from './side.ts'
import { ABSENT } from './whole.ts'

/** A short comparison would fit between two writes. */
const QUIET_MS = 3000
const LATE_WALKS_MAX = 3

type Visit = (db: number, keys: string[]) => Promise<unknown>

interface Manner {
  /** Shows the progress. */
  readonly label?: string
  /** Ends the walk early. */
  readonly signal?: AbortSignal
  /** One batch of so many keys at a time, with a rest after each. */
  readonly slowly?: { readonly keys: number; rest(): Promise<void> }
}

/** Keys by what is wrong with them. */
export class Faults {
  private readonly keys = new KeysByType()

  add(db: number, key: string, fault: string): void {
    this.keys.add(fault, keyText(Buffer.from(key, 'latin1')), db)
  }

  get lines(): string[] {
    return this.keys.describe('').map(line => `${line}.`)
  }
}

/** Returns the number of keys. */
export async function walk(
  route: Route,
  side: Side,
  { label, signal, slowly }: Manner,
  visit: Visit,
): Promise<number> {
  const dbs = await route.databases(side)
  const batches = side.scan(dbs, slowly?.keys ?? route.batchKeys)
  const total = (label && (await side.keyCount(dbs))) || null
  const progress = label && !route.flags.quiet ? new Progress(label, total, n => count(n, 'key')) : null
  let done = 0
  const work = async (): Promise<void> => {
    for await (const [db, keys] of batches) {
      if (signal?.aborted) return
      await route.rate.spend(keys.length)
      if (keys.length > 0) await visit(db, keys)
      await slowly?.rest()
      done += keys.length
      progress?.advance(Math.min(done, total ?? done))
    }
  }
  await Promise.all(Array.from({ length: slowly ? 1 : route.portions.batches }, work)).finally(() =>
    progress?.stop(),
  )
  return done
}

/** In the databases that the import is about. */
export async function countKeys(route: Route, side: Side): Promise<number> {
  const sum = await side.keyCount(await route.databases(side))
  return Number.isNaN(sum) ? walk(route, side, {}, async () => {}) : sum
}

export async function copyAll(route: Route): Promise<void> {
  await walk(route, route.source, { label: 'Copying' }, (db, keys) => new Copy(route, db).run(keys))
}

/** Visits the keys that only the target has. */
export async function findStrays(route: Route, manner: Manner, visit: Visit): Promise<void> {
  const { source, target } = route
  await walk(route, target, manner, async (db, keys) => {
    if ((await source.whyNotDatabase(db)) !== null && !(await source.databases()).includes(db))
      return visit(db, keys)
    const counts = !source.isCluster && !route.portions.isFull
    if (counts && (await source.ask(0, db, 'EXISTS', ...keys)) === String(keys.length)) return
    const expiries = await source.askEach(db, [source.expiryCommand], keys)
    const strays = keys.filter((key, at) => {
      const error = errorIn(expiries[at])
      if (error === null) return expiries[at] === ABSENT
      if (isDraft(key) || route.flags.merge) return true
      throw new Mistake(`The source does not tell whether it has a key of the target (${brief(error)}).`)
    })
    return strays.length > 0 ? visit(db, strays) : undefined
  })
}

export class Outcome {
  keys = 0
  /** How many keys were copied again, deleted from the target, or left there by `--merge`. */
  mended = 0
  deleted = 0
  kept = 0
  readonly faults: Faults = new Faults()
  /** Whether clients have written to the source meanwhile; null if it does not tell. */
  wasWritten: boolean | null = null
  /** Whether its counters have moved: a save, or the expiries of a replica, may hide a write. */
  isBlurred = false
  /** Whether it has evicted keys that the target may still have. */
  isEvicting = false
  /** Its INFO at the end. */
  infos: Info[] = []
  /** How many keys it counts beyond those that SCAN has named. */
  unseen = 0
  /** The least that the target lacks at the end, if no fault explains that. */
  lacked = 0
}

async function deleteStrays(route: Route, outcome = new Outcome()): Promise<Outcome> {
  const { target, flags } = route
  outcome.kept = 0
  await findStrays(route, {}, async (db, keys) => {
    const batch = new Batch(target, db)
    for (const key of flags.merge ? keys.filter(isDraft) : keys) batch.add(key, ['UNLINK', key])
    outcome[flags.merge ? 'kept' : 'deleted'] += keys.filter(key => !isDraft(key)).length
    for (const [key, error] of await route.write(batch)) outcome.faults.add(db, key, `not deleted: ${error}`)
  })
  return outcome
}

/** Copies what differs, without a verdict. Returns how many keys it has deleted. */
export async function catchUp(route: Route): Promise<number> {
  const { deleted } = await deleteStrays(route)
  await walk(route, route.source, { label: 'Catching up' }, async (db, keys) => {
    const { faults } = await new Comparison(route, db).run(keys)
    await new Copy(route, db).run([...faults.keys()])
  })
  return deleted
}

/** Compares all keys. One that differs is copied, and compared again. */
export async function reconcile(route: Route, definitions: Definitions, isFirst: boolean): Promise<Outcome> {
  const { source } = route
  const before = await source.infos()
  // Where only a scan can find a write, the quiet time comes before the last one.
  const isWatched = countsWrites(before) || route.origin.feed?.name === BY_TRACKING
  if (!isWatched && !isFirst) await sleep(QUIET_MS)
  await route.apportion(before)
  await definitions.carry(route)
  const outcome = await deleteStrays(route)
  const label = isFirst ? 'Comparing' : 'Comparing again'
  outcome.keys = await walk(route, source, { label }, async (db, keys) => {
    const first = await new Comparison(route, db).run(keys)
    const differing = [...first.faults.keys()]
    const copy = await new Copy(route, db).run(differing)
    const { faults, losses } = await new Comparison(route, db).run(differing)
    outcome.mended += differing.length - faults.size
    for (const [key, fault] of new Map([...first.losses, ...losses, ...faults]))
      outcome.faults.add(db, key, copy.faults.get(key) ?? fault)
  })
  if (isWatched) await sleep(QUIET_MS)
  await route.expectSteady()
  const lasting = await lastingKeys(route)
  // The keys that are hidden from the login may all have an expiry.
  const all = lasting === null || (await route.hidesKeys()) ? await keysOfPrimary(route) : 0
  outcome.unseen = Math.max(lasting ?? 0, all) - outcome.keys
  if (lasting !== null && outcome.faults.lines.length === 0)
    outcome.lacked = lasting - (await countKeys(route, route.target))
  await deleteLateStrays(route, before, outcome)
  outcome.wasWritten = wasWritten(before, outcome.infos)
  outcome.isBlurred = String(before.map(countersOf)) !== String(outcome.infos.map(countersOf))
  return outcome
}

/** An eviction counts as no write, and no scan of the source finds it. The tool's reads may cause one. */
async function deleteLateStrays(route: Route, before: Info[], outcome: Outcome): Promise<void> {
  const { source, target, flags } = route
  const hasMore = !flags.merge && (await countKeys(route, target)) > (await countKeys(route, source))
  for (let [walks, last] = [0, before]; ; walks++, last = outcome.infos) {
    outcome.infos = await source.infos()
    outcome.isEvicting = evictedBetween(last, outcome.infos) > 0
    if (walks === LATE_WALKS_MAX || wasWritten(before, outcome.infos)) return
    if (!outcome.isEvicting && !(hasMore && walks === 0)) return
    await deleteStrays(route, outcome)
    outcome.keys = Math.min(outcome.keys, await countKeys(route, source))
    await route.expectSteady()
  }
}

/** On a primary a scan deletes the expired keys, so it should have named all that are left. */
async function keysOfPrimary(route: Route): Promise<number> {
  const { source } = route
  const isPrimary = pairsIn(await source.probe(0, 'HELLO')).role === 'master'
  return isPrimary ? source.keyCount(await route.databases(source)) : 0
}

/** The least that a scan of the source must name; null without INFO, which also counts expired keys. */
async function lastingKeys({ source, origin }: Route): Promise<number | null> {
  const lines = await source.keyspace()
  if (lines === null) return null
  let sum = 0
  for (const { db, keys, expiring, withExpiringFields } of lines)
    if ((origin.db ?? db) === db) sum += keys - expiring - (withExpiringFields ?? 0)
  return sum
}

export function evictedBetween(before: readonly Info[], after: readonly Info[]): number {
  return after.reduce((sum, { runId, memory }, shard) => {
    const old = before[shard]
    return sum + (old && runId === old.runId ? memory.evictedKeys - old.memory.evictedKeys || 0 : 0)
  }, 0)
}

export function countsWrites(infos: readonly Info[]): boolean {
  return wasWritten(infos, infos) !== null
}

/** Between two replies of each shard to INFO; null if they do not tell. */
export function wasWritten(before: readonly Info[], after: readonly Info[]): boolean | null {
  const written = after.map((info, shard) => wasShardWritten(before[shard]!, info))
  return written.includes(true) || (written.includes(null) ? null : false)
}

/** A primary does not count expired keys as changes, but a replica does. A save lowers the count. */
function wasShardWritten(before: Info, after: Info): boolean | null {
  const changes = after.files.unsavedChanges - before.files.unsavedChanges
  if (changes > 0 && after.role === 'primary') return true
  // A service may show a constant 0.
  const counts = after.files.unsavedChanges > 0
  return counts && countersOf(before) === countersOf(after) ? false : null
}

function countersOf({ files }: Info): string {
  return `${files.unsavedChanges} ${files.lastSave}`
}
