/**
 * `holdfast restore`: writes the keys and functions of an RDB file to a running primary. They arrive as
 * ordinary writes, so the replicas and the append only file get them too. The price is that clients see the
 * keys arrive one by one.
 *
 * The file is read twice: nothing is changed before all of it has proved sound.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { featuresOfValue } from '../../../server/rdb/features.ts'
import { typeOf } from '../../../server/values/type-numbers.ts'
import { Mistake } from '../../mistake.ts'
import { locate } from '../connect/locate.ts'
import { readTarget, type Target } from '../connect/target.ts'
import { attempt, exitCodes } from '../failure.ts'
import type { TargetFlags } from '../flags.ts'
import { openInput } from '../input-file.ts'
import { count, print, warn } from '../output.ts'
import { withProgress } from '../progress.ts'
import { type Contents, damageText, keyText, type OpenFile, readRdb, type Visited } from '../rdb-file.ts'
import { Destination, type Needs } from './destination.ts'
import { Requests } from './requests.ts'

interface RestoreFlags extends TargetFlags {
  readonly replace?: boolean
  readonly merge?: boolean
  readonly skipUnsupported?: boolean
  readonly quiet?: boolean
}

/** How far the replicas may fall behind. */
const AHEAD_BYTES = 16 * 1024 * 1024
/** A failover ends a try. */
const MAX_TRIES = 3
const RETRY_MS = 250

export async function restore(
  path: string,
  argument: string | undefined,
  flags: RestoreFlags,
): Promise<number> {
  if (path.includes('://')) throw new Mistake('The file comes first: holdfast restore <file> [target].')
  const target = readTarget(argument, flags, 'server')
  if (target.db !== 0) throw new Mistake('A restore puts each key into its own database; name none.')
  using file = await openInput(path)
  const { address, through } = await locate(target)
  let destination = await Destination.open(address, target)
  try {
    const contents = await prepare(file, destination, flags)
    const again = `The restore is incomplete; run it again with ${flags.merge ? '--merge' : '--replace'}.`
    process.once('SIGINT', () => {
      warn(again)
      process.kill(process.pid, 'SIGINT')
    })
    let result = await attempt(transfer(file, destination, flags))
    for (let tries = 1; result instanceof Mistake; tries++) {
      const follows = through !== null && tries < MAX_TRIES && (await destination.isGone())
      const next = follows ? await nextPrimary(target) : null
      if (next === null) throw new Mistake(`${result.message} ${again}`)
      destination.wire.close()
      destination = next
      // The new primary may lack any part of what the old one had accepted.
      warn(`${result.message} Starting again on the primary ${next.wire.where}.`)
      const functions = next.loadFunctions(contents.libraries, flags.replace === true)
      result = await attempt(functions.then(() => transfer(file, next, flags)))
    }
    if (!flags.quiet) print(summary(contents, destination.wire.where, result))
    return exitCodes.ok
  } finally {
    destination.wire.close()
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

/** Checks the file and the server. Its last step is the first change: the functions, all or none. */
async function prepare(file: OpenFile, destination: Destination, flags: RestoreFlags): Promise<Contents> {
  const { wire } = destination
  const refuseToOverwrite = async () => {
    const holdings = flags.replace || flags.merge ? null : await destination.holdings()
    if (holdings === null) return
    throw new Mistake(
      `${wire.where} holds ${holdings}; --replace deletes them, --merge overwrites those that the file has.`,
    )
  }
  await refuseToOverwrite()
  const { contents, needs } = await inspect(file, destination, flags)
  await destination.dryRun(contents, needs, flags.replace === true)
  await refuseToOverwrite()
  await destination.loadFunctions(contents.libraries, flags.replace === true)
  return contents
}

async function inspect(
  file: OpenFile,
  destination: Destination,
  { quiet = false, skipUnsupported }: RestoreFlags,
) {
  const needs: Needs = { bytes: 0, longestString: 0, fieldExpiry: false, samples: new Map() }
  const visit = ({ key, value, bytes, expireAtMs }: Visited) => {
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
  return { contents, needs }
}

async function transfer(file: OpenFile, destination: Destination, { replace, quiet = false }: RestoreFlags) {
  const { wire } = destination
  if (replace) await destination.empty()
  const requests = new Requests(wire, destination)
  const keys = { sent: 0, expired: 0 }
  const visit = (key: Visited) => {
    const hasExpired = destination.hasPassed(key.expireAtMs)
    keys[hasExpired ? 'expired' : 'sent']++
    if (!hasExpired) requests.add(key)
  }
  let confirmed = 0
  const contents = await withProgress({ label: 'Restoring', total: file.size, quiet }, advance => {
    const afterPiece = async (done: number) => {
      const isAhead = requests.bytesWritten - confirmed > AHEAD_BYTES
      await requests.settle(isAhead)
      advance(done)
      if (!isAhead) return
      await destination.awaitReplicas()
      confirmed = requests.bytesWritten
    }
    return readRdb(file, afterPiece, visit)
  })
  await requests.settle(true)
  if (contents.damage !== null) throw new Mistake(`${file.path} has changed since it was checked.`)
  return { ...keys, places: await destination.secure() }
}

function summary({ libraries }: Contents, where: string, done: Awaited<ReturnType<typeof transfer>>): string {
  const functions =
    libraries.length > 0 ? ` and ${count(libraries.length, 'library', 'libraries')} of functions` : ''
  const expired = done.expired > 0 ? ` (${done.expired} more had expired)` : ''
  const places = done.places.length > 0 ? `; the data is ${done.places.join(' and ')}` : ''
  return `Restored ${count(done.sent, 'key')}${expired}${functions} to ${where}${places}.`
}
