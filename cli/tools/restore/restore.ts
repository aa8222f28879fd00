/**
 * `holdfast restore`: writes the keys, functions and indexes of an RDB file to a running primary, or to those
 * of a cluster. They arrive as ordinary writes, so the replicas and the append only file get them too. The
 * price is that clients see the keys arrive one by one.
 *
 * The file is read twice: nothing is changed before all of it has proved sound. A moment of the backups, or
 * an append only file, is first made into such a file.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { featuresOfValue } from '../../../server/rdb/features.ts'
import { ByteSlice } from '../../../server/rdb/read/rdb-cursor.ts'
import { typeOf } from '../../../server/values/type-numbers.ts'
import { timeText } from '../../backups/times.ts'
import { primariesWith } from '../../cluster/primaries.ts'
import { Mistake } from '../../mistake.ts'
import { locate } from '../connect/locate.ts'
import { readCertainTarget, readTarget, type Target } from '../connect/target.ts'
import { attempt, exitCodes } from '../failure.ts'
import { count, print, warn } from '../output.ts'
import { withProgress } from '../progress.ts'
import { damageText, keyText, type OpenFile, readRdb, type Visited } from '../rdb-file.ts'
import { Destination, InCluster, isPaged, type Needs } from './destination.ts'
import { indexesIn, restoreIndexes, type StoredIndex } from './indexes.ts'
import { keyFilter } from './key-filter.ts'
import { type Origin, type OriginFlags, originOf } from './origin.ts'
import { Requests } from './requests.ts'
import { expectToTakeUsers, leftOut, restoreUsers, usersIn } from './users.ts'

interface RestoreFlags extends OriginFlags {
  readonly merge?: boolean
  readonly withUsers?: boolean
  readonly dryRun?: boolean
}

/** What one primary has got. */
interface Outcome {
  readonly where: string
  readonly sent: number
  readonly expired: number
  /** Those of a cluster count for its first shard. */
  readonly indexes: number
  /** Where its data is, in words. */
  readonly places: readonly string[]
}

/** How far the replicas may fall behind. */
const AHEAD_BYTES = 16 * 1024 * 1024
/** A paged value that takes less memory than this has a payload that every server takes whole. */
const SMALL_BYTES = 32 * 1024
/** A failover ends a try. */
const MAX_TRIES = 3
const RETRY_MS = 250
/** The second file of a backup would delete the keys of the first. */
const NO_REPLACE =
  'A cluster is restored file by file, so without --replace: send FLUSHALL to each primary, and use --merge.'

/** The primaries of a target, with a connection to each. */
class Destinations implements Disposable {
  readonly all: Destination[] = []
  /** Whether sentinels have named the primary, and so would name its successor. */
  isFollowed = false

  async open(target: Target, { isWhole }: Origin, flags: RestoreFlags): Promise<void> {
    const { address, through } = await locate(target)
    const single = await attempt(Destination.open(address, target))
    this.isFollowed = through !== null
    if (single instanceof InCluster) {
      if (flags.replace && !isWhole) throw new Mistake(NO_REPLACE)
      for (const primary of await primariesWith(address, target))
        this.all.push(await Destination.open(primary.address, primary.target, new Set(primary.slots)))
    } else if (single instanceof Mistake) throw single
    else this.all.push(single)
  }

  async refuseToOverwrite({ isWhole }: Origin, flags: RestoreFlags): Promise<void> {
    for (const destination of overwrites(flags) ? [] : this.all) {
      const holdings = await destination.holdings()
      // A flush leaves the functions.
      if (holdings === null || (holdings === 'functions' && flags.beforeFlush)) continue
      const replace = destination.isShard && !isWhole ? '' : '--replace deletes them, '
      const source = isWhole ? 'backup' : 'file'
      const some = isWhole ? ', and --match or --only-db some of those' : ''
      const ways = `${replace}--merge overwrites those that the ${source} has${some}`
      throw new Mistake(`${destination.wire.where} holds ${holdings}; ${ways}.`)
    }
  }

  [Symbol.dispose](): void {
    for (const { wire } of this.all) wire.close()
  }
}

function isSelection({ match, onlyDb }: RestoreFlags): boolean {
  return (match ?? onlyDb) !== undefined
}

function overwrites(flags: RestoreFlags): boolean {
  return flags.replace === true || flags.merge === true || isSelection(flags)
}

export async function restore(
  first: string | undefined,
  second: string | undefined,
  flags: RestoreFlags,
): Promise<number> {
  const origin = originOf(first, second, flags)
  const target = (overwrites(flags) ? readCertainTarget : readTarget)(origin.targetArgument, flags, 'server')
  if (target.db !== 0) throw new Mistake('A restore puts each key into its own database; name none.')
  if (origin.isBuilt) {
    using early = new Destinations()
    await early.open(target, origin, flags)
    await early.refuseToOverwrite(origin, flags)
  }
  using file = await origin.open(target)
  using destinations = new Destinations()
  await destinations.open(target, origin, flags)
  await destinations.refuseToOverwrite(origin, flags)
  const { contents, parts } = await inspect(file, destinations.all, flags)
  if (isSelection(flags) && contents.keys === 0)
    throw new Mistake(`No key of ${file.path} is selected, so nothing was changed.`)
  for (const { destination, needs } of parts)
    await destination.dryRun(contents, needs, flags.replace === true)
  await destinations.refuseToOverwrite(origin, flags)
  const keepsFunctions = isSelection(flags) || (flags.beforeFlush && !flags.replace && !flags.from)
  const libraries = keepsFunctions ? [] : contents.libraries
  const metadata = [...contents.metadata, ...origin.metadata]
  const indexes = isSelection(flags) ? [] : indexesIn(metadata)
  const users = flags.withUsers ? usersIn(metadata) : []
  if (users.length > 0) await expectToTakeUsers(destinations.all[0]!)
  if (flags.from && !flags.quiet) for (const line of leftOut(metadata, flags.withUsers === true)) warn(line)
  if (flags.dryRun) {
    if (flags.withUsers && !flags.quiet) print(`Would restore ${count(users.length, 'user')}.`)
    if (indexes.length > 0 && !flags.quiet)
      print(`Would restore ${count(indexes.length, 'index', 'indexes')}.`)
    for (const { destination, needs } of flags.quiet ? [] : parts)
      print(await forecast(destination, needs, flags))
    return exitCodes.ok
  }
  const isMerged = flags.merge || (destinations.all[0]!.isShard && !flags.replace)
  const how = [...origin.again, ...(isSelection(flags) ? [] : [isMerged ? '--merge' : '--replace'])].join(' ')
  const again = `The restore is incomplete; run it again${how && ` with ${how}`}.`
  if (overwrites(flags)) tellUndo(destinations.all[0]!, flags)
  const outcomes = await write({ file, libraries, indexes, again }, destinations, target, flags)
  if (!flags.quiet) print(...outcomes.map(outcome => summary(libraries, outcome)))
  await restoreUsers(destinations.all[0]!, users)
  if (flags.withUsers && !flags.quiet) print(`Restored ${count(users.length, 'user')}.`)
  return exitCodes.ok
}

function tellUndo({ before }: Destination, { quiet, match, onlyDb }: RestoreFlags): void {
  if (quiet || before.backup_status !== 'ok') return
  const at = `--at ${timeText(Number(before.server_time_usec) / 1000)}`
  const selection = [
    ...(match === undefined ? [] : ['--match']),
    ...(onlyDb === undefined ? [] : ['--only-db']),
  ]
  // After a selection, --replace would also take back what clients have written to other keys.
  if (selection.length === 0) warn(`"holdfast restore --replace ${at}" undoes this.`)
  else
    warn(
      `"holdfast restore ${at}" with the same ${selection.join(' and ')} brings back what this overwrites.`,
    )
}

async function forecast(
  destination: Destination,
  { keys }: Needs,
  { replace }: RestoreFlags,
): Promise<string> {
  const holdings = await destination.holdings()
  const fate = replace ? `, after deleting its ${holdings}` : `, which holds ${holdings}`
  return `Would restore ${count(keys, 'key')} to ${destination.wire.where}${holdings === null ? '' : fate}.`
}

interface Load {
  readonly file: OpenFile
  readonly libraries: readonly Uint8Array[]
  readonly indexes: readonly StoredIndex[]
  /** What to say if it stops half way. */
  readonly again: string
}

/** The first change is that of the functions, all or none on each primary. */
async function write(
  { file, libraries, indexes, again }: Load,
  { all, isFollowed }: Destinations,
  target: Target,
  flags: RestoreFlags,
): Promise<Outcome[]> {
  for (const destination of all) await destination.loadFunctions(libraries, flags.replace === true)
  process.once('SIGINT', () => {
    warn(again)
    process.kill(process.pid, 'SIGINT')
  })
  let result = await attempt(transfer(file, indexes, all, flags))
  for (let tries = 1; result instanceof Mistake; tries++) {
    const follows = isFollowed && tries < MAX_TRIES && (await all[0]!.isGone())
    const next = follows ? await nextPrimary(target) : null
    if (next === null) throw new Mistake(`${result.message} ${again}`)
    if (all[0]!.takesChunks) await attempt(next.askForChunks())
    all[0]!.wire.close()
    all[0] = next
    // The new primary may lack any part of what the old one had accepted.
    warn(`${result.message} Starting again on the primary ${next.wire.where}.`)
    const functions = next.loadFunctions(libraries, flags.replace === true)
    result = await attempt(functions.then(() => transfer(file, indexes, all, flags)))
  }
  return result
}

/** Waits until the sentinels name a server that is a primary; null if they do not in time. */
async function nextPrimary(target: Target): Promise<Destination | null> {
  const deadline = performance.now() + target.patienceMs
  while (performance.now() < deadline) {
    const found = await attempt(locate(target).then(({ address }) => Destination.open(address, target)))
    if (!(found instanceof Mistake)) return found
    await sleep(RETRY_MS)
  }
  return null
}

async function inspect(
  file: OpenFile,
  destinations: readonly Destination[],
  { quiet = false, skipUnsupported, match, onlyDb }: RestoreFlags,
) {
  const parts = destinations.map(destination => {
    const needs: Needs = {
      keys: 0,
      bytes: 0,
      longestString: 0,
      longestPaged: 0,
      fieldExpiry: false,
      samples: new Map(),
    }
    return { destination, needs }
  })
  const visit = ({ key, value, bytes, expireAtMs }: Visited) => {
    const { destination, needs } = parts.find(part => part.destination.takes(key))!
    if (destination.hasPassed(expireAtMs)) return
    needs.keys++
    needs.bytes += bytes
    if (value instanceof ByteSlice) {
      needs.longestString = Math.max(needs.longestString, value.len)
      return
    }
    const { values, owner } = value
    const features = featuresOfValue(values, owner)
    const form = `${typeOf(owner.records.meta)} ${Object.values(features)}`
    needs.fieldExpiry ||= features.fieldExpiry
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
    readRdb(file, advance, visit, { db: onlyDb, names: keyFilter(match) }),
  )
  if (contents.damage !== null) throw new Mistake(damageText(file.path, contents))
  if (contents.length < file.size && file.read(contents.length, 1).some(byte => byte === 35 || byte === 42)) {
    throw new Mistake(`${file.path} is an append only file; name it uncompressed, and ending in .aof.`)
  }
  const unsupported = contents.unsupported.describe().join('; ')
  if (unsupported !== '' && !skipUnsupported) {
    throw new Mistake(`Holdfast cannot read ${unsupported}; --skip-unsupported restores the other keys.`)
  }
  if (unsupported !== '') warn(`Leaving out ${unsupported}.`)
  for (const what of contents.ignored) warn(`Leaving out ${what}.`)
  if (contents.metadata.some(({ kind }) => kind === 'migration')) {
    warn(`${file.path} was saved during a migration: keys of the moving slots may be incomplete or old.`)
  }
  return { contents, parts }
}

async function transfer(
  file: OpenFile,
  indexes: readonly StoredIndex[],
  destinations: readonly Destination[],
  { replace, match, onlyDb, quiet = false }: RestoreFlags,
): Promise<Outcome[]> {
  if (replace) for (const destination of destinations) await destination.empty()
  const created = await restoreIndexes(destinations[0]!.wire, indexes)
  const parts = destinations.map(destination => ({
    destination,
    requests: new Requests(destination.wire, destination),
    keys: { sent: 0, expired: 0 },
    confirmedBytes: 0,
  }))
  const visit = (visited: Visited) => {
    const { destination, requests, keys } = parts.find(part => part.destination.takes(visited.key))!
    if (destination.hasPassed(visited.expireAtMs)) keys.expired++
    else {
      keys.sent++
      requests.add(visited)
    }
  }
  const contents = await withProgress({ label: 'Restoring', total: file.size, quiet }, advance => {
    const afterPiece = async (done: number) => {
      for (const part of parts) {
        const isAhead = part.requests.bytesWritten - part.confirmedBytes > AHEAD_BYTES
        await part.requests.settle(isAhead)
        if (!isAhead) continue
        await part.destination.awaitReplicas()
        part.confirmedBytes = part.requests.bytesWritten
      }
      advance(done)
    }
    return readRdb(file, afterPiece, visit, { db: onlyDb, names: keyFilter(match) })
  })
  for (const { requests } of parts) await requests.settle(true)
  if (contents.damage !== null) throw new Mistake(`${file.path} has changed since it was checked.`)
  const outcomes: Outcome[] = []
  for (const { destination, keys } of parts) {
    const places = await destination.secure()
    outcomes.push({
      where: destination.wire.where,
      ...keys,
      indexes: outcomes.length === 0 ? created : 0,
      places,
    })
  }
  return outcomes
}

function summary(libraries: readonly Uint8Array[], done: Outcome): string {
  const functions =
    libraries.length > 0 ? ` and ${count(libraries.length, 'library', 'libraries')} of functions` : ''
  const indexes = done.indexes > 0 ? ` and ${count(done.indexes, 'index', 'indexes')}` : ''
  const expired = done.expired > 0 ? ` (${done.expired} more had expired)` : ''
  const places = done.places.length > 0 ? `; the data is ${done.places.join(' and ')}` : ''
  return `Restored ${count(done.sent, 'key')}${expired}${functions}${indexes} to ${done.where}${places}.`
}
