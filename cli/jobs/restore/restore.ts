/**
 * `holdfast restore`: writes the keys, functions and indexes of an RDB file to a running primary, or to those
 * of a cluster. They arrive as ordinary writes, so the replicas and the append only file get them too. The
 * price is that clients see the keys arrive one by one.
 *
 * The file is read twice: nothing is changed before all of it has proved sound. A moment of the backups, or
 * an append only file, is first made into such a file. Of a moment, only what differs is written.
 */
import { featuresOfValue } from '../../../server/rdb/features.ts'
import { ByteSlice } from '../../../server/rdb/read/rdb-cursor.ts'
import { withOwners } from '../../../server/scripting/functions/owners.ts'
import { typeOf } from '../../../server/values/type-numbers.ts'
import { readCertainTarget, readTarget, type Target } from '../../core/connect/target.ts'
import { locate } from '../../core/deployment/locate.ts'
import { attempt, exitCodes } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { sizeArenas } from '../../core/files/arena-size.ts'
import { readSnapshots, type Snapshots } from '../../core/files/cluster-backup.ts'
import { EVERYTHING, keyFilter } from '../../core/files/key-filter.ts'
import { damageText, keyText, OpenFile, type Visited } from '../../core/files/rdb-file.ts'
import { timeText } from '../../core/flags/times.ts'
import { until } from '../../core/operation/patience.ts'
import { print, warn, warnOnInterrupt } from '../../core/output/output.ts'
import { withProgress } from '../../core/output/progress.ts'
import type { Recipient } from '../backups/choice.ts'
import type { ShardFlush } from '../backups/flushes.ts'
import { askTerms } from '../backups/terms.ts'
import { Announcement, tellUndo } from './announcement.ts'
import { Belongings } from './belongings.ts'
import { Destination, isPaged, type Needs } from './destination.ts'
import { Destinations } from './destinations.ts'
import { Difference } from './difference.ts'
import { isSelection, keepsExisting, overwrites, type RestoreFlags, turnsBack } from './flags.ts'
import { chooseIndexes } from './indexes.ts'
import { type Opened, type Origin, originOf } from './origin.ts'
import { expectRoom, Footprint } from './room.ts'
import { forecast, type Load, transfer } from './transfer.ts'

/** A paged value that takes less memory than this has a payload that every server takes whole. */
const SMALL_BYTES = 32 * 1024
/** A failover ends a try. */
const MAX_TRIES = 3
const NONE = { keys: 0, bytes: 0 }

/** An undo has lost track of what clients delete, and must read the log again. */
class Unwatched extends Mistake {}

export async function restore(
  first: string | undefined,
  second: string | undefined,
  flags: RestoreFlags,
): Promise<number> {
  const origin = originOf(first, second, flags)
  for (let tries = 1; ; tries++) {
    const result = await attempt(restoreFrom(origin, flags))
    if (!(result instanceof Mistake)) return result
    if (!(result instanceof Unwatched)) throw result
    if (tries === MAX_TRIES) throw new Mistake(`${result.message} The restore is incomplete; run it again.`)
    warn(`${result.message} Starting again.`)
  }
}

async function restoreFrom(origin: Origin, given: RestoreFlags): Promise<number> {
  const isImplied = origin.path === undefined && turnsBack(given)
  const flags = isImplied ? { ...given, replace: true } : given
  const target = (overwrites(flags) ? readCertainTarget : readTarget)(origin.targetArgument, flags, 'server')
  if (target.db !== 0) throw new Mistake('A restore puts each key into its own database; name none.')
  const announcement = new Announcement(origin, flags)
  const opened = await origin.open(target, await lookAt(target, origin, announcement, flags))
  const { scope = EVERYTHING } = opened
  using file = opened.file
  using destinations = new Destinations()
  await destinations.open(target, origin, flags)
  const { all } = destinations
  sizeArenasLike(all)
  for (const destination of all) destination.confine(scope, flags.replace === true)
  if (!origin.isBuilt) announcement.resume(all)
  if (!announcement.isAdmitted) await destinations.refuseToOverwrite(origin, flags)
  const { contents, parts } = await inspect(file, all, flags)
  // Only an operator's word gives up data that the backups could not bring back.
  if (isImplied && opened.failure !== undefined && !flags.dryRun)
    throw new Mistake(`${opened.failure} So this could not be undone; add --replace to restore all the same.`)
  using difference = await Difference.of(opened, all, flags)
  const deletes = (each: Destination) => (difference?.deletesNew ? difference.sharesOf(each).new : NONE)
  if (isSelection(flags) && contents.keys === 0 && all.every(each => deletes(each).keys === 0))
    throw new Mistake(`No key of ${file.path} is selected, so nothing was changed.`)
  const metadata = [...contents.metadata, ...(opened.metadata ?? [])]
  const indexes = await chooseIndexes(metadata, scope, all[0]!, flags)
  const libraries = keepsFunctions(opened, all, flags) ? null : withOwners(contents.libraries, metadata)
  const hasMore = flags.withUsers || indexes.length + contents.libraries.length > 0
  if (opened.isEmpty && (given.replace || isSelection(flags) || (hasMore && !(isImplied && difference))))
    warn('There were no keys at that moment; "holdfast backups" lists the flushes and the other times.')
  else if (opened.isEmpty)
    throw new Mistake('There were no keys at that moment; --at latest takes the last state with data.')
  for (const { destination, needs, footprint } of parts) {
    await expectRoom(
      destination,
      footprint,
      opened,
      indexes.length > 0 ? metadata : [],
      flags,
      deletes(destination).bytes,
    )
    await destination.dryRun(contents, needs, flags.replace === true)
    const refusal = difference?.deletesNew ? await destination.deletionRefusal() : null
    if (refusal !== null && flags.replace) difference!.isWhole = false
    else if (refusal !== null)
      throw destination.cannot(`it deletes no keys (${refusal}); --merge keeps the new ones`)
  }
  if (!announcement.isAdmitted) await destinations.refuseToOverwrite(origin, flags)
  const belongings = await Belongings.of(metadata, all[0]!, flags)
  const code = opened.mayBeOld ? exitCodes.problems : exitCodes.ok
  if (difference !== null && !flags.quiet) print(...difference.lines)
  if (flags.dryRun) {
    if (flags.quiet) return code
    print(...belongings.counts.map(what => `Would restore ${what}.`))
    print(...(await forecast({ indexes, difference }, parts, flags)))
    return code
  }
  await expectWatch(all, opened, flags)
  const undoMs = await announcement.begin(all, opened)
  for (const each of all) if (each.before.memory.max > 0) await each.ignoreEvictions()
  if (overwrites(flags)) await tellUndo(all, undoMs, flags)
  // Clients may have written since the first try, and no flag has allowed to overwrite that.
  else if (announcement.isAdmitted && !flags.beforeFlush) await tellUndo(all, 0, flags)
  const refusals = new Set<string>()
  const outcomes = await write(
    { opened, libraries, indexes, difference, refusals },
    announcement,
    destinations,
    target,
    flags,
  )
  await expectWatch(all, opened, flags)
  if (!flags.quiet) print(...outcomes)
  await belongings.restore(all)
  await announcement.end(all, opened)
  if (!flags.quiet) print(...belongings.counts.map(what => `Restored ${what}.`))
  for (const refusal of refusals) warn(refusal)
  return refusals.size > 0 ? exitCodes.problems : code
}

/** The watch that `lookAt` has begun ends with a failover or a restart, and when it is full. */
async function expectWatch(all: readonly Destination[], { pin }: Opened, flags: RestoreFlags): Promise<void> {
  for (const each of keepsExisting(flags) ? all : [])
    if (!(await each.watchDeletions()) && pin?.isUndo)
      throw new Unwatched(`${each.session.where} may have missed deletions since the log was read.`)
}

/** What fits the target then fits here, and takes as much memory as it will there. */
function sizeArenasLike(all: readonly Destination[]): void {
  for (const { before } of all) sizeArenas(before.memory.capacity ?? 0)
}

/** Before a build, which may outlast the connections. */
async function lookAt(
  target: Target,
  origin: Origin,
  announcement: Announcement,
  flags: RestoreFlags,
): Promise<Recipient> {
  using early = new Destinations()
  if (origin.isBuilt) await early.open(target, origin, flags)
  sizeArenasLike(early.all)
  announcement.resume(early.all)
  // From here on the log may not be read in time.
  for (const each of keepsExisting(flags) && !flags.dryRun ? early.all : []) await each.watchDeletions()
  const refuseEarly = async (destinations: Destinations): Promise<void> => {
    if (!announcement.isAdmitted) await destinations.refuseToOverwrite(origin, flags)
    for (const each of destinations.all) await each.refuseDenied(flags.replace === true)
  }
  // What is in the way of an undo depends on the flush.
  if (!flags.beforeFlush) await refuseEarly(early)
  const archiving = early.all.filter(({ before }) => (flags.from || flags.history) && before.backup)
  const timelines = await Promise.all(archiving.map(each => each.awaitBackups()))
  const lagging = archiving[timelines.indexOf(undefined)]
  const [first] = early.all
  return {
    site: first && (await askTerms(first.session, first.before)),
    folder: archiving[0]?.before.backup?.folder,
    lag: lagging ? `The backups lack the last writes of ${lagging.session.where}.` : null,
    timelines: timelines.filter(timeline => timeline !== undefined),
    isEmpty: early.all.every(({ before }) => before.keys === 0),
    pin: announcement.pin,
    async admit(flushes: readonly ShardFlush[] | null): Promise<void> {
      using present = new Destinations()
      await present.open(target, origin, flags)
      if (flushes !== null) present.confineTo(flushes)
      await refuseEarly(present)
    },
  }
}

/** A flush leaves the functions, but another restore since then may have replaced them. */
function keepsFunctions(
  { pin, isOverwritten }: Opened,
  all: readonly Destination[],
  flags: RestoreFlags,
): boolean {
  if (!pin?.isUndo) return isSelection(flags)
  return !(flags.replace && isOverwritten && all.every(({ dbs }) => dbs === null))
}

/** What to say if it stops half way. A target that keeps no plan needs flags that name the same data. */
function againText({ points }: Opened, { pending, isShard }: Destination, flags: RestoreFlags): string {
  const isMerged = flags.merge || ((isShard || flags.beforeFlush) && !flags.replace)
  const moment =
    points && pending === null
      ? [flags.beforeFlush && '--before-flush', '--at', timeText(points[0]!.timeMs)]
      : []
  const how = [...moment, !isSelection(flags) && (isMerged ? '--merge' : '--replace')]
    .filter(Boolean)
    .join(' ')
  return `The restore is incomplete; run it again${how && ` with ${how}`}.`
}

/** The first change is that of the functions, all or none on each primary. */
async function write(
  load: Load,
  announcement: Announcement,
  { all, isFollowed }: Destinations,
  target: Target,
  flags: RestoreFlags,
): Promise<string[]> {
  const { opened, libraries } = load
  const { scope = EVERYTHING } = opened
  const again = againText(opened, all[0]!, flags)
  for (const destination of all) await destination.loadFunctions(libraries, flags.replace === true)
  warnOnInterrupt(again)
  let result = await attempt(transfer(load, all, flags))
  for (let tries = 1; result instanceof Mistake; tries++) {
    const follows = isFollowed && tries < MAX_TRIES && (await all[0]!.isGone())
    const next = follows ? await nextPrimary(target) : null
    if (next === null) throw new Mistake(`${result.message} ${again}`)
    if (all[0]!.takesChunks) await attempt(next.askForChunks())
    all[0]!.session.close()
    all[0] = next
    if (keepsExisting(flags) && opened.pin?.isUndo) throw new Unwatched(result.message)
    // The new primary may lack any part of what the old one had accepted.
    warn(`${result.message} Starting again on the primary ${next.session.where}.`)
    next.confine(scope, flags.replace === true)
    const functions = announcement
      .begin(all, opened)
      .then(() => next.loadFunctions(libraries, flags.replace === true))
    const transferAgain = async (): Promise<string[]> => {
      using difference = await Difference.of(opened, all, flags)
      if (difference?.deletesNew && (await next.deletionRefusal()) !== null) difference.isWhole = false
      if (keepsExisting(flags)) await next.watchDeletions()
      return await transfer({ ...load, difference }, all, flags)
    }
    result = await attempt(functions.then(transferAgain))
  }
  return result
}

/** Waits until the sentinels name a server that is a primary; null if they do not in time. */
async function nextPrimary(target: Target): Promise<Destination | null> {
  const open = async (): Promise<Destination> => Destination.open((await locate(target)).address, target)
  const found = await attempt(until(open, { waitMs: target.patienceMs }))
  return found instanceof Mistake ? null : found
}

async function inspect(
  file: Snapshots,
  destinations: readonly Destination[],
  { quiet = false, skipUnsupported, match, onlyDb, partial }: RestoreFlags,
) {
  const parts = destinations.map(destination => {
    const needs: Needs = {
      keys: 0,
      longestString: 0,
      longestPaged: 0,
      fieldExpiry: false,
      memberExpiry: false,
      blessing: false,
      samples: new Map(),
    }
    return { destination, needs, footprint: new Footprint(destination) }
  })
  const visit = (visited: Visited) => {
    const { db, key, value, bytes, expireAtMs } = visited
    const { destination, needs, footprint } = parts.find(part => part.destination.takes(db, key))!
    if (destination.hasPassed(expireAtMs)) return
    needs.keys++
    needs.blessing ||= visited.isBlessed
    footprint.add(visited)
    if (value instanceof ByteSlice) {
      needs.longestString = Math.max(needs.longestString, value.len)
      return
    }
    const { values, owner } = value
    const features = featuresOfValue(values, owner)
    const form = `${typeOf(owner.records.meta)} ${Object.values(features)}`
    needs.fieldExpiry ||= features.fieldExpiry
    needs.memberExpiry ||= features.memberExpiry === true
    const mayBeLarge = isPaged(owner) && bytes > SMALL_BYTES
    if (needs.samples.has(form) && !mayBeLarge) return
    const payload = destination.payloadOf(values, owner)
    if (payload.length > destination.maxPayloadBytes(owner)) {
      if (isPaged(owner)) needs.longestPaged = Math.max(needs.longestPaged, payload.length)
    } else if (!needs.samples.has(form))
      needs.samples.set(form, { what: keyText(key.copy()), features, payload })
  }
  const progress = { label: 'Checking', total: file.size, quiet }
  const contents = await withProgress(progress, advance =>
    readSnapshots(file, advance, visit, { db: onlyDb, names: keyFilter(match) }),
  )
  if (contents.damage !== null) throw new Mistake(damageText(file.path, contents))
  const next = file instanceof OpenFile && contents.length < file.size ? file.read(contents.length, 1) : []
  if (next[0] === 35 || next[0] === 42) {
    throw new Mistake(`${file.path} is an append only file; name it uncompressed, and ending in .aof.`)
  }
  const unsupported = contents.unsupported.describe().join('; ')
  if (unsupported !== '' && !skipUnsupported) {
    throw new Mistake(`Holdfast cannot read ${unsupported}; --skip-unsupported restores the other keys.`)
  }
  if (unsupported !== '') warn(`Leaving out ${unsupported}.`)
  for (const what of contents.ignored) warn(`Leaving out ${what}.`)
  if (contents.metadata.some(({ kind }) => kind === 'migration')) {
    const lack = `${file.path} was saved during a migration: keys of its moving slots may be missing or old.`
    if (!partial) throw new Mistake(`${lack} To accept that, add --partial.`)
    warn(lack)
  }
  return { contents, parts }
}
