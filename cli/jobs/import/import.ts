/**
 * `holdfast import`: copies a running source to the target, and compares both (docs/internals/import.md).
 *
 * It keeps no position. Whatever has happened, be it an interruption, a failover or a lost notification, the
 * way on is to compare both sides and copy what differs. The verdict rests only on that comparison.
 */

import type { Info } from '../../core/connect/info.ts'
import { readCertainTarget } from '../../core/connect/target.ts'
import { attempt, exitCodes } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { timeText } from '../../core/flags/times.ts'
import { nowMs, sleep, wallMs } from '../../core/io/ports.ts'
import { until } from '../../core/operation/patience.ts'
import { count, print, warn } from '../../core/output/output.ts'
import { Announcement, tellUndo } from '../restore/announcement.ts'
import { Belongings } from './belongings.ts'
import { Changes } from './changes.ts'
import { claim, expectAnnounced, lockOut, Unsafe } from './claim.ts'
import { Definitions, indexesOf, recipesIn, UNTOLD } from './definitions.ts'
import { followLog } from './feeds.ts'
import type { ImportFlags } from './flags.ts'
import { Follower } from './follower.ts'
import { limitGarbage } from './garbage.ts'
import { hasLateWrites, listenForWrites } from './late-writes.ts'
import { leftBehind } from './left-behind.ts'
import { catchUp, copyAll, evictedBetween, type Outcome, reconcile } from './passes.ts'
import {
  contentsText,
  dryRun,
  expectDirection,
  expectFit,
  expectSourceData,
  holdingsOf,
  mayReplicate,
  methodText,
} from './preflight.ts'
import { download, load, NoSnapshot, ShutdownWatch } from './replication.ts'
import { Route } from './route.ts'
import { ShardFinder } from './shards.ts'
import { Disturbed } from './side.ts'
import { Source } from './source.ts'

const RETRY_MS = { first: 250, most: 10_000 }
/** Disturbances in a row; following for CALM_MS ends a row. */
const DISTURBANCES_MAX = 20
const CALM_MS = 60_000
const COMPARISONS_MAX = 3
/** A program such as npx passes on a Ctrl-C that this process has got too. */
const ECHO_MS = 1000
const SIGNALS = ['SIGINT', 'SIGTERM'] as const

export async function importData(from: string, to: string | undefined, flags: ImportFlags): Promise<number> {
  const target = readCertainTarget(to, flags, 'server')
  if (target.db !== 0)
    throw new Mistake('An import puts each key into its own database; name none for the target.')
  limitGarbage()
  return new Import(new Source(from, flags, target), new ShardFinder(target, true), flags).run()
}

class Import {
  private readonly source: Source
  private readonly finder: ShardFinder
  private readonly flags: ImportFlags
  private readonly announcement: Announcement
  private readonly definitions = new Definitions()
  private readonly cutOver = new AbortController()
  private cutOverAt = -Infinity
  private replicates = false
  /** Whether keys can be copied without a look at the target. */
  private isFresh = true
  private hasFollowed = false
  private disturbances = 0
  private deleted = 0
  private firstInfos: Info[] = []
  private announced: string | null = null
  /** Until `--replace` has deleted the target's own keys, their number says nothing about the source. */
  private copiedMax = Infinity
  /** How the user goes on after a stop. */
  private again = 'run the same command again'

  constructor(source: Source, finder: ShardFinder, flags: ImportFlags) {
    this.source = source
    this.finder = finder
    this.flags = flags
    this.announcement = new Announcement({ path: source.identity }, { ...flags, quiet: true })
  }

  async run(): Promise<number> {
    let route = new Route(this.source, this.finder, this.flags)
    try {
      await route.open()
      this.firstInfos = route.sourceInfos
      await this.admit(route)
      if (this.flags.dryRun) return await dryRun(route, this.replicates)
      for (const signal of SIGNALS) process.on(signal, () => this.interrupt(signal))
      for (;;) {
        const result = await attempt(this.work(route))
        if (!(result instanceof Mistake)) return result
        if (result instanceof Unsafe) throw result
        const mayPass = result instanceof Disturbed || result instanceof NoSnapshot || route.isBroken
        if (!mayPass || ++this.disturbances > DISTURBANCES_MAX)
          throw new Mistake(this.incomplete(result.message))
        route[Symbol.dispose]()
        if (result instanceof NoSnapshot) this.replicates = false
        const next = result instanceof NoSnapshot ? 'Going on without replication' : 'Connecting again'
        warn(`${result.message} ${next}.`)
        route = await this.reconnect()
      }
    } finally {
      route[Symbol.dispose]()
      this.source.close()
      this.finder.close()
    }
  }

  private async admit(route: Route): Promise<void> {
    const { announcement, flags } = this
    const isTold = flags.replace || flags.merge
    if (!flags.dryRun) await claim(route.target)
    announcement.resume(route.destinations)
    await expectFit(route)
    const keys = await expectDirection(route)
    if (flags.replace) this.copiedMax = keys
    const holdings = await holdingsOf(route)
    if (holdings !== null && !isTold) {
      // A shard forgets the import when another client writes to it.
      if (!announcement.isAdmitted || route.destinations.some(({ pending }) => !pending)) {
        if (flags.dryRun) await dryRun(route, await mayReplicate(route))
        throw new Mistake(
          `${holdings}; --replace deletes what the source lacks, and --merge keeps it. Both overwrite what ` +
            `has the same name. The source has ${count(keys, 'key')}.`,
        )
      }
      await expectSourceData(route, Infinity)
      this.tell('Resuming the unfinished import.')
    }
    if (!isTold && route.destinations[0]!.pending === null) this.again = 'run it again with --replace'
    this.isFresh = holdings === null
    this.replicates = await mayReplicate(route)
    if (route.destinations.some(({ pending }) => pending === null)) this.expectNoWriters()
    if (flags.dryRun) return
    if (isTold && !this.isFresh) this.tell('Going to overwrite the keys of the same name.')
    for (const loss of await this.definitions.losses(route)) warn(`Going to ${loss}.`)
  }

  private async reconnect(): Promise<Route> {
    await sleep(Math.min(RETRY_MS.most, RETRY_MS.first * 1.5 ** this.disturbances))
    const open = async (): Promise<Route> => {
      const route = new Route(this.source, this.finder, this.flags)
      const failure = await attempt(route.open())
      if (!(failure instanceof Mistake)) return route
      route[Symbol.dispose]()
      throw failure
    }
    return until(open, { waitMs: this.finder.target.patienceMs, gaveUp: why => this.incomplete(why) })
  }

  private expectNoWriters(): void {
    if (this.flags.unlocked) return
    throw new Unsafe(
      'The target cannot refuse other writers, and the import would undo their writes. Stop all of them, ' +
        'and add --unlocked.',
    )
  }

  private async lock(route: Route): Promise<void> {
    const isLocked = await lockOut(route.target)
    if (!isLocked) this.expectNoWriters()
    else if (this.flags.merge && this.disturbances === 0)
      this.tell('The target refuses other writers until the import has ended.')
    const wasEmpty = this.isFresh && this.announced === null && !this.flags.replace && !this.flags.merge
    if (wasEmpty && (await holdingsOf(route)) !== null)
      throw new Unsafe('Another client has just written to the target, so this import does not begin.')
  }

  private async work(route: Route): Promise<number> {
    const { flags } = this
    const { destinations } = route
    if (this.disturbances > 0) await claim(route.target)
    await this.lock(route)
    if (this.disturbances > 0) {
      await expectAnnounced(route.target, this.announced)
      await expectSourceData(route, this.copiedMax)
    }
    const undoMs = await this.announcement.begin(destinations, {})
    if (destinations[0]!.pending !== null) route.announced = this.announced = this.announcement.id
    if (!this.isFresh && this.disturbances === 0) await tellUndo(destinations, undoMs, flags)
    for (const destination of destinations) await destination.askForChunks()
    // The source's token may expire during the copy.
    if (!flags.follow && !this.replicates) await listenForWrites(route)
    if (flags.follow && !this.cutOver.signal.aborted) await this.follow(route)
    else if (!flags.follow) await this.copy(route, null)
    await listenForWrites(route)
    // Even these questions may make a full source evict, so they precede the comparison.
    const belongings = await Belongings.of(route)
    const behind = await leftBehind(route, belongings)
    for (let round = 1; ; round++) {
      const startMs = wallMs()
      const outcome = await reconcile(route, this.definitions, round === 1)
      this.deleted += outcome.deleted
      const wasWritten = outcome.wasWritten ?? (await hasLateWrites(route))
      if (wasWritten) outcome.wasWritten = true
      // Not every write has a notification, so without INFO two comparisons must agree as well.
      const isSettled =
        !outcome.isEvicting && !(outcome.wasWritten ?? (round === 1 || outcome.mended + outcome.deleted > 0))
      const isDoubtful = outcome.isBlurred || outcome.unseen > 0 || outcome.lacked > 0
      if ((!isSettled || isDoubtful) && round < COMPARISONS_MAX) continue
      const refusals = await this.bring(route, belongings, isSettled)
      for (const line of behind) warn(line)
      return this.conclude(route, outcome, isSettled, wasWritten === null ? startMs : null, refusals)
    }
  }

  /** Only with the last comparison, because a later run would not change a user that the target has. */
  private async bring(route: Route, belongings: Belongings, isSettled: boolean): Promise<string[]> {
    if (belongings.isEmpty) return []
    if (!isSettled) return [`The run that finishes the import brings ${belongings.text}.`]
    const refusals = await belongings.bring(route.target)
    if (!belongings.isEmpty) this.tell(`Brought ${belongings.text}.`)
    return refusals
  }

  /** Fills an empty target. With replication, `changes` gets all that follows the snapshots. */
  private async copy(route: Route, changes: Changes | null): Promise<void> {
    const { source, target } = route
    const { isFresh } = this
    // Only a snapshot tells all about an index.
    const lacksIndexes = recipesIn(await indexesOf(source)).size > recipesIn(await indexesOf(target)).size
    const replicates = this.replicates && (isFresh || changes !== null || lacksIndexes)
    this.tell(`Importing from ${source.where} to ${target.where} by ${methodText(route, replicates)}.`)
    for (const [shard, session] of (replicates ? await this.source.linkAll() : []).entries()) {
      const watch = new ShutdownWatch(session, source.sessions[shard]!)
      using file = await download(route, session)
      watch.isReceiving = false
      if (changes === null) this.source.hangUp(session)
      else await followLog(session, changes, () => watch.suspect())
      this.isFresh = false
      if (isFresh || lacksIndexes) this.definitions.prefer(await load(route, file, isFresh))
    }
    this.isFresh = false
    await this.definitions.carry(route)
    if (isFresh && !replicates) await copyAll(route)
  }

  private async follow(route: Route): Promise<void> {
    const { replicates, source } = this
    const copiesAll = this.isFresh && source.feed === null
    if (source.feed !== null) await this.definitions.carry(route)
    else if (replicates) {
      const changes = new Changes()
      await this.copy(route, changes)
      source.feed = { name: 'the replication log', changes, subscribers: [] }
    } else {
      await source.subscribe()
      await this.copy(route, null)
    }
    const { name, changes } = source.feed!
    this.isFresh = false
    if (!copiesAll) this.deleted += await catchUp(route)
    if (!this.hasFollowed) {
      const belongings = await Belongings.of(route)
      if (!belongings.isEmpty) this.tell(`The cut-over will bring ${belongings.text}.`)
      for (const line of await leftBehind(route, belongings)) this.tell(line)
    }
    warn(`Following by ${name}.`)
    if (!this.hasFollowed) explainFollowing(replicates)
    this.hasFollowed = true
    this.copiedMax = Infinity
    const start = nowMs()
    await new Follower(route, changes, this.definitions, this.cutOver.signal).run().finally(() => {
      if (nowMs() - start > CALM_MS) this.disturbances = 0
    })
  }

  /** @param asOfMs since when a write may have gone unnoticed */
  private async conclude(
    route: Route,
    outcome: Outcome,
    isSettled: boolean,
    asOfMs: number | null,
    refusals: readonly string[],
  ): Promise<number> {
    const { keys, kept, faults, unseen, lacked } = outcome
    const { definitions, flags } = this
    const { destinations, source, target } = route
    const evicted = evictedBetween(this.firstInfos, outcome.infos)
    for (const destination of destinations) await destination.secure()
    // From here on the target may be in use, and a repetition must not delete what its clients write.
    if (isSettled) await this.announcement.end(destinations, {})
    for (const line of definitions.warnings) warn(line)
    if (definitions.indexes.size > 0) warn(UNTOLD)
    if (this.deleted > 0) this.tell(`Deleted ${count(this.deleted, 'key')} that only the target had.`)
    if (kept > 0)
      warn(`Kept ${count(kept, 'key')} that only the target has; the source may have deleted some of them.`)
    if (evicted > 0) warn(`The source has evicted ${count(evicted, 'key')} during the import.`)
    for (const doubt of this.source.doubts)
      warn(`The source does not tell ${doubt}; make sure that is not so.`)
    const lines = [...faults.lines, ...definitions.faults]
    if (outcome.isEvicting && !outcome.wasWritten)
      lines.push(
        `The source is still evicting keys; stop its clients or raise its maxmemory, and ${this.again}.`,
      )
    else if (!isSettled)
      lines.push(`The source is still being written to; stop its writers, and ${this.again}.`)
    else if (unseen > 0)
      lines.push(`The source counts at least ${count(unseen, 'key')} more than its SCAN names.`)
    else if (lacked > 0)
      lines.push(`The target lacks at least ${count(lacked, 'key')} after the comparison; stop its clients.`)
    lines.push(...refusals)
    const sides = `${source.where} and ${target.where}`
    if (lines.length > 0)
      print(...lines, `Not equal: compared ${contentsText(keys, definitions)} on ${sides}.`)
    else if (asOfMs !== null)
      print(
        `Equal: ${contentsText(keys, definitions)} on ${sides}, as of ${timeText(asOfMs)}.`,
        'The source does not tell of later writes. Unless its writers had stopped by then, run this again ' +
          `with ${flags.merge ? '--merge' : '--replace'}.`,
      )
    else if (!flags.quiet) print(`Equal: ${contentsText(keys, definitions)} on ${sides}.`)
    return lines.length > 0 ? exitCodes.problems : exitCodes.ok
  }

  private interrupt(signal: NodeJS.Signals): void {
    if (this.hasFollowed && !this.cutOver.signal.aborted) {
      this.cutOverAt = nowMs()
      this.tell('Cutting over. Another Ctrl-C stops without a result.')
      return this.cutOver.abort()
    }
    if (nowMs() - this.cutOverAt < ECHO_MS) return
    warn(`The import is incomplete; ${this.again}.`)
    process.removeAllListeners(signal).kill(process.pid, signal)
  }

  private incomplete(why: string): string {
    return `${why} The import is incomplete; ${this.again}.`
  }

  private tell(line: string): void {
    if (!this.flags.quiet) warn(line)
  }
}

function explainFollowing(replicates: boolean): void {
  if (!replicates)
    warn(
      'Notifications can be lost, and none tells of SWAPDB or of reads and acknowledgements in stream ' +
        'groups. Such changes may arrive only with the comparison at the cut-over.',
    )
  warn('Keys do not arrive in the order or the transactions of the source, so do not use the target yet.')
  warn('To cut over, stop the writers, press Ctrl-C or send SIGTERM, and wait for the comparison.')
}
