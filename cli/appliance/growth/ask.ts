/*
 * `holdfast up --shards` beside the running supervisor of an appliance with sentinels (docs/to-shards.md).
 * The supervisor starts the nodes, this process runs the job, and the supervisor then keeps or removes them.
 */
import { existsSync } from 'node:fs'
import type { Growth } from '../../../shared/resp/proxy-growth.ts'
import type { Target } from '../../core/connect/target.ts'
import { attempt } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { sleep } from '../../core/io/ports.ts'
import { accessOf, type Line, topicOf } from '../../core/local/access.ts'
import { busyPorts } from '../../core/local/busy-ports.ts'
import { keptLayout, keptServers, keptShards, supervisorPid } from '../../core/local/directory.ts'
import { type Layout, layout, portProblem } from '../../core/local/layout.ts'
import { LocalAppliance } from '../../core/local/local.ts'
import { SPANNING_WRITES } from '../../core/local/shard-proxy.ts'
import { commandFor, flagName, type Settings, type Words } from '../../core/local/wording.ts'
import { runJob } from '../../core/operation/command.ts'
import { operate } from '../../core/operation/operation.ts'
import { count, print, warn } from '../../core/output/output.ts'
import { expectMovable, type GrowthFlags, growToShards } from '../../jobs/growth/growth.ts'
import { targetIn } from '../../jobs/site/target.ts'
import { POLL_MS } from '../attention.ts'
import { holdsCache } from '../cache.ts'
import { givenDirectives } from '../directives.ts'
import type { Given } from '../given.ts'
import { givenLogins } from '../logins.ts'
import { checkProxyWishes, isProxyWish, storeWith } from '../proxy-wishes.ts'
import { StoredSetup } from '../stored-setup.ts'
import { FORMER, WishFiles } from './wish.ts'

/** The first ports that are tried for the nodes. */
const PORTS = Array.from({ length: 20 }, (_, at) => 7001 + 100 * at)
const OVERTAKEN = 'Another run has begun the move meanwhile.'
const ORPHANED =
  'The supervisor has ended. Its next start finishes the move if that has switched, and drops it otherwise.'
const INTERRUPTED = 'Interrupted. The applications go on, and the move is dropped unless it has switched.'

export async function askToGrow(
  given: Given,
  settings: Settings,
  dataDirectory: string,
  words: Words,
): Promise<void> {
  const old = keptLayout(dataDirectory)
  const files = new WishFiles(dataDirectory)
  // The job may end at any point.
  setInterval(() => {
    if (supervisorPid(old)) return
    warn(ORPHANED)
    process.exit(1)
  }, POLL_MS).unref()
  const until = async (holds: () => unknown): Promise<void> => {
    while (!holds()) await sleep(POLL_MS)
  }
  const targetOf = (shards: number): Target => {
    const appliance = LocalAppliance.in(given.data, shards)!
    return { ...targetIn(appliance), sentinels: shards === 0, spareLogins: givenLogins(given).server }
  }
  if (files.wish !== null) print(`Waiting for the move that process ${files.wish.pid} has begun ...`)
  await until(() => files.wish === null)
  if (keptShards(dataDirectory)) return report(given.data, keptShards(dataDirectory)!)

  const lines = await linesFor(old, given)
  const flags = flagsOf(lines, given)
  const { port, busPort, shards } = await withPorts(given, settings, dataDirectory, words)
  const failure = await attempt(
    runJob(
      'up --shards',
      targetOf(0),
      {},
      async from => {
        await expectMovable(from, flags)
        if (files.read('wish') || keptShards(dataDirectory)) throw new Mistake(OVERTAKEN)
        print(`Starting ${count(shards, 'shard')} of three servers, from port ${port} on ...`)
        files.begin({ pid: process.pid, shards, port, busPort, lines })
        await until(() => files.wish?.pid !== process.pid || (files.read('ready') ?? files.read('failure')))
        if (files.wish?.pid !== process.pid) throw new Mistake(OVERTAKEN)
        if (files.read('failure')) throw new Mistake(files.read('failure')!)
        await operate(targetOf(shards), from.options, to =>
          growToShards(from, to, { ...flags, isJudged: true }),
        )
      },
      INTERRUPTED,
    ),
  )
  if (files.wish?.pid === process.pid) files.note('ended')
  await until(() => files.wish === null)
  if (keptShards(dataDirectory)) return report(given.data, keptShards(dataDirectory)!)
  const down = commandFor(words, 'down', settings)
  const why =
    failure instanceof Mistake ? failure.message : `The move was dropped; ${down} stops the appliance.`
  throw new Mistake(`${why}\nThe appliance runs as before.`)
}

function report(data: string, shards: number): void {
  print(
    `The appliance has ${count(shards, 'shard')} now, behind the same URL.`,
    `The former servers have stopped. You may delete their files in ${data}/${FORMER}.`,
  )
}

/** @throws Mistake for a directive that would be new, because the shards get those of the running servers */
async function linesFor(old: Layout, given: Given): Promise<Line[]> {
  const lines = await givenDirectives(given)
  const isTaken = (line: Line): boolean => isProxyWish(line) || line[0] === 'maxmemory'
  const stored = new StoredSetup(accessOf(keptServers(old)))
  checkProxyWishes(lines, true)
  for (const [topic, some] of Map.groupBy(lines, topicOf))
    if (!isTaken(some[0]!) && !stored.has(some))
      throw new Mistake(`The shards get the settings that the servers have; change ${topic} before or after.`)
  return [...(holdsCache(old) ? [SPANNING_WRITES] : []), ...lines.filter(isTaken)]
}

function flagsOf(lines: readonly Line[], { force, watch }: Given): GrowthFlags {
  const store = storeWith(lines.filter(isProxyWish))
  return {
    crossShardWrites: store.bool('cross-shard-writes'),
    pipelineOrder: store.text('pipeline-order') as Growth['order'],
    force: force === true,
    ...(watch !== undefined && { for: watch }),
  }
}

/** The servers keep theirs until the switch, so the nodes need others. */
async function withPorts(
  given: Given,
  settings: Settings,
  directory: string,
  words: Words,
): Promise<Settings> {
  const left = layout(settings, directory).nodes.find(node => existsSync(node.directory))
  if (left !== undefined) throw new Mistake(`${left.directory} is in the way; move it elsewhere.`)
  let problem: string | undefined
  for (const port of given.port === undefined ? PORTS : [settings.port]) {
    const tried = { ...settings, port }
    problem = portProblem(tried, words) ?? (await busyPorts(layout(tried, directory).nodes))[0]
    if (problem === undefined) return tried
  }
  throw new Mistake(`${problem}\nChoose the nodes' ports with ${flagName(words, 'port')}.`)
}
