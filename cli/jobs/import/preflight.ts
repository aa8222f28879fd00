/** What is found out before the first write, and the dry run, which ends there. */
import { storedForm } from '../../../server/search/stored.ts'
import { errorIn } from '../../core/connect/values.ts'
import { attempt, exitCodes, sentence } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { whyNoReplication } from '../../core/files/snapshot.ts'
import { count, print, size, warn } from '../../core/output/output.ts'
import { Belongings } from './belongings.ts'
import { Unsafe } from './claim.ts'
import { SKEW_MS } from './comparison.ts'
import { commandsFor, costLines, memoryWarnings } from './cost.ts'
import { Definitions, indexesOf, librariesOf, recipesIn, UNTOLD, Unlisted } from './definitions.ts'
import { leftBehind } from './left-behind.ts'
import { countKeys, Faults, findStrays, walk } from './passes.ts'
import { freeBytes } from './portions.ts'
import { whyNotType } from './readers/run.ts'
import { Refusals, targetLacks } from './refusals.ts'
import type { Route } from './route.ts'
import { brief } from './side.ts'

/** What the target holds, in words; null for nothing. */
export async function holdingsOf({ destinations, target, origin }: Route): Promise<string | null> {
  for (const destination of destinations) {
    const holdings = await destination.holdings()
    if (holdings !== null) return `The target ${destination.session.where} holds ${holdings}`
  }
  const definitions = {
    functions: origin.db === null ? await librariesOf(target, 0) : new Map(),
    'search indexes': origin.db ? new Map() : await indexesOf(target),
  }
  for (const [what, found] of Object.entries(definitions)) {
    if (found instanceof Unlisted && !found.isHarmless) return `The target may hold ${what} (${found.why})`
    if (recipesIn(found).size > 0) return `The target holds ${what}`
  }
  return null
}

/** Refuses what looks like swapped arguments. Returns the number of the source's keys. */
export async function expectDirection(route: Route): Promise<number> {
  const { source, target, flags, sourceInfos, destinations } = route
  const [from, to] = [await countKeys(route, source), await countKeys(route, target)]
  const isWayBack = sourceInfos[0]!.isOurs && !destinations[0]!.before.isOurs
  if (2 * from < to && (from === 0 || (isWayBack && !flags.merge)))
    throw new Mistake(
      `The target ${target.where} holds ${count(to, 'key')}; the source ${source.where} has ${from}. Are ` +
        'they swapped, or has the source lost its data? If not, empty the target yourself.',
    )
  return from
}

/**
 * A source that has restarted without its data must not take the only copy with it.
 * @param copiedMax how many of the target's keys can be from the source
 */
export async function expectSourceData(route: Route, copiedMax: number): Promise<void> {
  if (route.flags.merge) return
  const [from, to] = [await countKeys(route, route.source), await countKeys(route, route.target)]
  if (2 * from < Math.min(to, copiedMax))
    throw new Unsafe(
      `The source has shrunk to ${count(from, 'key')}, and may have lost its data. The target keeps its ` +
        `${count(to, 'key')}; a new run with --replace deletes what the source lacks.`,
    )
}

/** Refuses what cannot work, and warns of what may not. */
export async function expectFit(route: Route): Promise<void> {
  const { source, target, origin, destinations, sourceInfos } = route
  const first = origin.db ?? 0
  const shard = source.shardOf(first, '')
  const refusal = errorIn(await source.ask(shard, first, 'SCAN', '0', 'COUNT', '1'))
  if (refusal !== null) throw new Mistake(sentence(`The source refused SCAN: ${brief(refusal)}`))
  if (await route.hidesKeys())
    warn("The source's user may read only some keys. The others are neither listed nor compared.")
  for (const db of await route.databases(source))
    for (const side of [source, target]) await side.expectDatabase(db)
  const all = origin.db === null ? [] : await attempt(source.databases())
  if (all instanceof Mistake)
    warn(`The URL names database ${origin.db}; whether others have keys is unknown.`)
  const others = all instanceof Mistake ? [] : all.filter(db => db !== origin.db)
  if (others.length > 0)
    warn(`The URL names database ${origin.db}, so these are left out: ${others.join(', ')}.`)
  for (const line of memoryWarnings(route)) warn(line)
  const aheadMs = target.aheadMs - source.aheadMs
  if (Math.abs(aheadMs) > SKEW_MS) {
    const [how, when] = aheadMs > 0 ? ['ahead of', 'earlier'] : ['behind', 'later']
    const seconds = Math.round(Math.abs(aheadMs) / 1000)
    warn(
      `The target's clock is ${seconds} s ${how} the source's, so keys and fields expire that much ${when}.`,
    )
  }
  const needed = sourceInfos.reduce((sum, info) => sum + info.memory.dataset, 0)
  const room = destinations.reduce((sum, { before }) => sum + (before.memory.max || Infinity), 0)
  if (needed > room && others.length === 0)
    warn(`The data takes ${size(needed)} at the source, and the target's maxmemory is ${size(room)}.`)
}

export async function mayReplicate(route: Route): Promise<boolean> {
  const { flags, source, origin, sourceInfos } = route
  if ((flags.method ?? 'replication') !== 'replication') return false
  // The first replica makes a server keep a backlog, which counts towards its maxmemory.
  const mayHarm = sourceInfos.some(
    info => info.role === null || (!info.hasBacklog && freeBytes(info) < 2 * info.backlogSize),
  )
  if (mayHarm && flags.method === undefined) {
    if (!flags.quiet)
      warn('The source may lack the memory for a replica; --method replication tries that anyway.')
    return false
  }
  const session = await origin.link(0)
  const refusal = await whyNoReplication(session, source.major)
  origin.hangUp(session)
  if (refusal !== null && !flags.quiet) warn(sentence(`The source refuses replication: ${refusal}`))
  return refusal === null
}

export function methodText({ dumps }: Route, replicates: boolean): string {
  return replicates ? 'replication' : dumps ? 'SCAN and DUMP' : 'SCAN and the read commands of each type'
}

export function contentsText(keys: number, { libraries, indexes }: Definitions): string {
  return [
    count(keys, 'key'),
    ...(libraries.size > 0 ? [`${count(libraries.size, 'library', 'libraries')} of functions`] : []),
    ...(indexes.size > 0 ? [count(indexes.size, 'index', 'indexes')] : []),
  ].join(', ')
}

export async function dryRun(route: Route, replicates: boolean): Promise<number> {
  const { source, target, flags } = route
  const [definitions, faults] = [new Definitions(), new Faults()]
  let [keys, strays, commands] = [0, 0, 0]
  const losses = await definitions.losses(route)
  const refusals = new Refusals(route)
  await walk(route, source, { label: 'Checking' }, async (db, some) => {
    const types = new Map<string, string>()
    for (const [at, type] of (await source.askEach(db, ['TYPE'], some)).entries()) {
      if (type === 'none') continue
      commands += commandsFor(route, String(type))
      const why = errorIn(type) ?? whyNotType(String(type), replicates || route.dumps)
      if (why === null) types.set(some[at]!, String(type))
      else faults.add(db, some[at]!, `would be left out: ${brief(why)}`)
    }
    const refused = await refusals.among(db, types)
    for (const [key, why] of refused) faults.add(db, key, `would be refused: ${why}`)
    keys += types.size - refused.size
  })
  await findStrays(route, {}, async (_, some) => (strays += some.length))
  const lines = [...faults.lines, ...definitions.faults]
  if (definitions.libraries.size > 0 && (await targetLacks(route, 'FUNCTION')))
    lines.push('The target lacks functions, so it would refuse the libraries.')
  if (definitions.indexes.size > 0 && (await targetLacks(route, 'FT.CREATE')))
    lines.push('The target lacks search, so it would refuse the indexes.')
  const { whyNotIndex } = await import('../check/indexes.ts')
  for (const [name, [create]] of definitions.indexes) {
    const why = whyNotIndex(name, storedForm([create!.slice(2)]))
    if (why !== null) lines.push(why)
  }
  for (const line of definitions.warnings) warn(line)
  if (definitions.indexes.size > 0 && !replicates) warn(UNTOLD)
  const way = `from ${source.where} to ${target.where} by ${methodText(route, replicates)}`
  if (!flags.quiet) print(`Would copy ${contentsText(keys, definitions)} ${way}.`)
  if (!flags.quiet && strays > 0)
    print(`Would ${flags.merge ? 'keep' : 'delete'} ${count(strays, 'key')} that only the target has.`)
  const shared = (await countKeys(route, target)) - strays
  if (shared > 0) losses.unshift(`overwrite up to ${count(shared, 'key')} of the same name`)
  if (!flags.quiet) print(...losses.map(loss => `Would ${loss}.`))
  if (!flags.quiet) print(...costLines(route, replicates, keys, commands))
  const belongings = await Belongings.of(route)
  if (!flags.quiet && !belongings.isEmpty) print(`Would bring ${belongings.text}.`)
  for (const line of await leftBehind(route, belongings)) warn(line)
  print(...lines)
  return lines.length > 0 ? exitCodes.problems : exitCodes.ok
}
