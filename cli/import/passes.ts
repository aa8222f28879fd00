/** Walks over all keys of a side: to copy them, to find those that only the target has, or to compare. */
import { setTimeout as sleep } from 'node:timers/promises'
import { Mistake } from '../mistake.ts'
import type { Fields } from '../tools/connect/fields.ts'
import { errorIn } from '../tools/connect/values.ts'
import { KeysByType } from '../tools/keys-by-type.ts'
import { count } from '../tools/output.ts'
import { Progress } from '../tools/progress.ts'
import { keyText } from '../tools/rdb-file.ts'
import { isDraft } from './builder.ts'
import { Comparison } from './comparison.ts'
import { Copy } from './copy.ts'
import type { Definitions } from './definitions.ts'
import type { Route } from './route.ts'
import { Batch, brief, type Side } from './side.ts'

export const BATCH_KEYS = 1000
/** So many batches are under way, so that the source, the tool and the target all have work. */
const BATCHES = 4
/** A short comparison would fit between two writes. */
const QUIET_MS = 3000

type Visit = (db: number, keys: string[]) => Promise<unknown>

interface Manner {
  /** Shows the progress. */
  readonly label?: string
  /** Ends the walk early. */
  readonly signal?: AbortSignal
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
  { label, signal }: Manner,
  visit: Visit,
): Promise<number> {
  const batches = side.scan(await route.databases(side), route.rate.portion(BATCH_KEYS))
  const total = (route.origin.db === null && (await side.keyCount())) || null
  const progress = label && !route.flags.quiet ? new Progress(label, total, n => count(n, 'key')) : null
  let done = 0
  const work = async (): Promise<void> => {
    for await (const [db, keys] of batches) {
      if (signal?.aborted) return
      await route.rate.spend(keys.length)
      await visit(db, keys)
      done += keys.length
      progress?.advance(Math.min(done, total ?? done))
    }
  }
  await Promise.all(Array.from({ length: BATCHES }, work)).finally(() => progress?.stop())
  return done
}

/** In the databases that the import is about. */
export async function countKeys(route: Route, side: Side): Promise<number> {
  let sum = 0
  for (const db of await route.databases(side))
    for (const shard of side.sessions.keys()) sum += Number(await side.ask(shard, db, 'DBSIZE'))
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
    if (!source.isCluster && (await source.ask(0, db, 'EXISTS', ...keys)) === String(keys.length)) return
    const types = await source.askEach(db, ['TYPE'], keys)
    const strays = keys.filter((key, at) => {
      const error = errorIn(types[at])
      if (error === null) return types[at] === 'none'
      if (isDraft(key) || route.flags.merge) return true
      throw new Mistake(`The source does not tell whether it has a key of the target (${brief(error)}).`)
    })
    return strays.length > 0 ? visit(db, strays) : undefined
  })
}

export interface Outcome {
  keys: number
  /** How many keys were copied again, deleted from the target, or left there by `--merge`. */
  mended: number
  deleted: number
  kept: number
  readonly faults: Faults
  /** Whether clients have written to the source meanwhile; null if it does not tell. */
  wasWritten: boolean | null
}

async function deleteStrays(route: Route): Promise<Outcome> {
  const { target, flags } = route
  const outcome: Outcome = { keys: 0, mended: 0, deleted: 0, kept: 0, faults: new Faults(), wasWritten: null }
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
export async function reconcile(route: Route, definitions: Definitions, label: string): Promise<Outcome> {
  const { source } = route
  const before = await source.infos()
  await definitions.carry(route)
  const outcome = await deleteStrays(route)
  outcome.keys = await walk(route, source, { label }, async (db, keys) => {
    const first = await new Comparison(route, db).run(keys)
    const differing = [...first.faults.keys()]
    const copy = await new Copy(route, db).run(differing)
    const { faults, losses } = await new Comparison(route, db).run(differing)
    outcome.mended += differing.length - faults.size
    for (const [key, fault] of new Map([...first.losses, ...losses, ...faults]))
      outcome.faults.add(db, key, copy.faults.get(key) ?? fault)
  })
  await sleep(QUIET_MS)
  const written = (await source.infos()).map((after, shard) => wasWritten(before[shard]!, after))
  outcome.wasWritten = written.includes(true) || (written.includes(null) ? null : false)
  await route.expectSteady()
  return outcome
}

/** A primary does not count expired keys as changes, but a replica does. A save lowers the count. */
function wasWritten(before: Fields, after: Fields): boolean | null {
  const changes = Number(after.rdb_changes_since_last_save) - Number(before.rdb_changes_since_last_save)
  if (changes > 0 && after.role === 'master') return true
  const hasSaved =
    after.rdb_last_save_time !== before.rdb_last_save_time || after.rdb_saves !== before.rdb_saves
  // A service may show a constant 0.
  return changes === 0 && !hasSaved && after.rdb_changes_since_last_save !== '0' ? false : null
}
