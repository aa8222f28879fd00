/**
 * `holdfast restore`: writes the keys and functions of an RDB file to a running primary, or to those of a
 * cluster. They arrive as ordinary writes, so the replicas and the append only file get them too. The price
 * is that clients see the keys arrive one by one.
 *
 * The file is read twice: nothing is changed before all of it has proved sound.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { featuresOfValue } from '../../../server/rdb/features.ts'
import { typeOf } from '../../../server/values/type-numbers.ts'
import { primariesWith } from '../../cluster/primaries.ts'
import { Mistake } from '../../mistake.ts'
import { locate } from '../connect/locate.ts'
import { readCertainTarget, readTarget, type Target } from '../connect/target.ts'
import { attempt, exitCodes } from '../failure.ts'
import type { TargetFlags } from '../flags.ts'
import { openInput } from '../input-file.ts'
import { count, print, warn } from '../output.ts'
import { withProgress } from '../progress.ts'
import { type Contents, damageText, keyText, type OpenFile, readRdb, type Visited } from '../rdb-file.ts'
import { Destination, InCluster, type Needs } from './destination.ts'
import { Requests } from './requests.ts'

interface RestoreFlags extends TargetFlags {
  readonly replace?: boolean
  readonly merge?: boolean
  readonly skipUnsupported?: boolean
  readonly quiet?: boolean
}

/** What one primary has got. */
interface Outcome {
  readonly where: string
  readonly sent: number
  readonly expired: number
  /** Where its data is, in words. */
  readonly places: readonly string[]
}

/** How far the replicas may fall behind. */
const AHEAD_BYTES = 16 * 1024 * 1024
/** A failover ends a try. */
const MAX_TRIES = 3
const RETRY_MS = 250
/** The second file of a backup would delete the keys of the first. */
const NO_REPLACE =
  'A cluster is restored file by file, so without --replace: send FLUSHALL to each primary, and use --merge.'

export async function restore(
  path: string,
  argument: string | undefined,
  flags: RestoreFlags,
): Promise<number> {
  if (path.includes('://')) throw new Mistake('The file comes first: "holdfast restore <file> [target]".')
  const read = flags.replace || flags.merge ? readCertainTarget : readTarget
  const target = read(argument, flags, 'server')
  if (target.db !== 0) throw new Mistake('A restore puts each key into its own database; name none.')
  using file = await openInput(path)
  const { address, through } = await locate(target)
  const destinations: Destination[] = []
  try {
    const single = await attempt(Destination.open(address, target))
    if (single instanceof InCluster) {
      if (flags.replace) throw new Mistake(NO_REPLACE)
      for (const primary of await primariesWith(address, target)) {
        destinations.push(await Destination.open(primary.address, primary.target, new Set(primary.slots)))
      }
    } else if (single instanceof Mistake) throw single
    else destinations.push(single)
    const contents = await prepare(file, destinations, flags)
    const flag = flags.merge || single instanceof InCluster ? '--merge' : '--replace'
    const again = `The restore is incomplete; run it again with ${flag}.`
    process.once('SIGINT', () => {
      warn(again)
      process.kill(process.pid, 'SIGINT')
    })
    let result = await attempt(transfer(file, destinations, flags))
    for (let tries = 1; result instanceof Mistake; tries++) {
      const follows = through !== null && tries < MAX_TRIES && (await destinations[0]!.isGone())
      const next = follows ? await nextPrimary(target) : null
      if (next === null) throw new Mistake(`${result.message} ${again}`)
      destinations[0]!.wire.close()
      destinations[0] = next
      // The new primary may lack any part of what the old one had accepted.
      warn(`${result.message} Starting again on the primary ${next.wire.where}.`)
      const functions = next.loadFunctions(contents.libraries, flags.replace === true)
      result = await attempt(functions.then(() => transfer(file, destinations, flags)))
    }
    if (!flags.quiet) print(...result.map(outcome => summary(contents, outcome)))
    return exitCodes.ok
  } finally {
    for (const { wire } of destinations) wire.close()
  }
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

/** Checks the file and the servers. Its last step is the first change: the functions, all or none on each. */
async function prepare(
  file: OpenFile,
  destinations: readonly Destination[],
  flags: RestoreFlags,
): Promise<Contents> {
  const refuseToOverwrite = async () => {
    for (const destination of flags.replace || flags.merge ? [] : destinations) {
      const holdings = await destination.holdings()
      if (holdings === null) continue
      const replace = destination.isShard ? '' : '--replace deletes them, '
      const ways = `${replace}--merge overwrites those that the file has`
      throw new Mistake(`${destination.wire.where} holds ${holdings}; ${ways}.`)
    }
  }
  await refuseToOverwrite()
  const { contents, parts } = await inspect(file, destinations, flags)
  for (const { destination, needs } of parts)
    await destination.dryRun(contents, needs, flags.replace === true)
  await refuseToOverwrite()
  for (const destination of destinations)
    await destination.loadFunctions(contents.libraries, flags.replace === true)
  return contents
}

async function inspect(
  file: OpenFile,
  destinations: readonly Destination[],
  { quiet = false, skipUnsupported }: RestoreFlags,
) {
  const parts = destinations.map(destination => {
    const needs: Needs = { bytes: 0, longestString: 0, fieldExpiry: false, samples: new Map() }
    return { destination, needs }
  })
  const visit = ({ key, value, bytes, expireAtMs }: Visited) => {
    const { destination, needs } = parts.find(part => part.destination.takes(key))!
    if (destination.hasPassed(expireAtMs)) return
    needs.bytes += bytes
    if (value instanceof Uint8Array) {
      needs.longestString = Math.max(needs.longestString, value.length)
      return
    }
    const { values, owner } = value
    const features = featuresOfValue(values, owner)
    const form = `${typeOf(owner.records.meta)} ${Object.values(features)}`
    needs.fieldExpiry ||= features.fieldExpiry
    if (needs.samples.has(form)) return
    const payload = destination.payloadOf(values, owner)
    if (payload.length <= destination.maxPayloadBytes(owner))
      needs.samples.set(form, { what: keyText(key), features, payload })
  }
  const progress = { label: 'Checking', total: file.size, quiet }
  const contents = await withProgress(progress, advance => readRdb(file, advance, visit))
  if (contents.damage !== null) throw new Mistake(damageText(file.path, contents))
  if (contents.length < file.size && file.read(contents.length, 1).some(byte => byte === 35 || byte === 42)) {
    throw new Mistake(`${file.path} is an append only file; start a server on it, and back that up.`)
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
  destinations: readonly Destination[],
  { replace, quiet = false }: RestoreFlags,
): Promise<Outcome[]> {
  if (replace) for (const destination of destinations) await destination.empty()
  const parts = destinations.map(destination => ({
    destination,
    requests: new Requests(destination.wire, destination),
    keys: { sent: 0, expired: 0 },
    confirmedBytes: 0,
  }))
  const visit = (visited: Visited) => {
    const { destination, requests, keys } = parts.find(part => part.destination.takes(visited.key))!
    const hasExpired = destination.hasPassed(visited.expireAtMs)
    keys[hasExpired ? 'expired' : 'sent']++
    if (!hasExpired) requests.add(visited)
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
    return readRdb(file, afterPiece, visit)
  })
  for (const { requests } of parts) await requests.settle(true)
  if (contents.damage !== null) throw new Mistake(`${file.path} has changed since it was checked.`)
  const outcomes: Outcome[] = []
  for (const { destination, keys } of parts) {
    outcomes.push({ where: destination.wire.where, ...keys, places: await destination.secure() })
  }
  return outcomes
}

function summary({ libraries }: Contents, done: Outcome): string {
  const functions =
    libraries.length > 0 ? ` and ${count(libraries.length, 'library', 'libraries')} of functions` : ''
  const expired = done.expired > 0 ? ` (${done.expired} more had expired)` : ''
  const places = done.places.length > 0 ? `; the data is ${done.places.join(' and ')}` : ''
  return `Restored ${count(done.sent, 'key')}${expired}${functions} to ${done.where}${places}.`
}
