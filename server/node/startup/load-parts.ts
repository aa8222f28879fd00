/** Loads and verifies the parts of an append only file, one after the other. It changes no file. */

import { faultOfRead } from '../../../shared/disk/checked-text.ts'
import { FileError } from '../../../shared/ports/files.ts'
import { DOES_NOT_FIT } from '../../memory/reserve.ts'
import { AofError } from '../../persistence/aof/aof-error.ts'
import { type AofEnd, AofLoader } from '../../persistence/aof/aof-loader.ts'
import { type Checksums, type ExpectedSum, expectedOf } from '../../persistence/aof/checksums.ts'
import { LoadedLog } from '../../persistence/aof/loaded-log.ts'
import { type AofPart, type Manifest, partsOf } from '../../persistence/aof/manifest.ts'
import { PartCheck, WrongSum } from '../../persistence/aof/part-check.ts'
import { compareFile } from '../../persistence/files/compare-file.ts'
import type { RunningSum } from '../../persistence/files/running-sum.ts'
import { reportAof } from '../../persistence/load-report.ts'
import type { LoadProgress } from '../../persistence/persistence.ts'
import type { StreamPlace } from '../../persistence/rdb-start.ts'
import { askLeader } from '../../quorum/leading-history.ts'
import { isDamage } from '../../rdb/rdb-error.ts'
import type { Task } from '../../scheduler/task.ts'
import { Damaged, hasOtherCopies, linesOf, onPurpose } from './damaged-start.ts'
import { feedFile, openToRead } from './feed-file.ts'
import type { FindAof } from './find-aof.ts'
import { Fatal, type LoadContext, secondsSince } from './load-context.ts'

/** A base of this name was complete and durable before it got the name. */
const WRITTEN_WHOLE = /\.base\.(rdb|aof)$/

/** The end of a part that was not loaded, and has to be cut off. */
export interface Excess {
  readonly part: AofPart
  readonly sums: RunningSum
  readonly valid: number
  /** See `AofLoader`. */
  readonly splitsFrame: boolean
  readonly why: 'uncommitted' | 'torn' | 'open transaction'
}

export class PartsLoad {
  /** The position of the loaded data in the replication history, as far as it is known. */
  place: StreamPlace | null = null
  /** Address of the primary that it comes from, or null. */
  origin: string | null = null
  /** See `AofEnd`. */
  diverged: string | null = null
  /** Its replication offset, which is known even where its history is not. */
  offset = 0
  /** Whether a part has something that was not loaded. */
  hasSkipped = false
  excess: Excess | null = null
  /** See `PartCheck`. */
  lacksWritten = false
  /** By the name of the part, in order. */
  readonly sums: Map<string, RunningSum> = new Map()
  readonly log: LoadedLog = new LoadedLog()
  private readonly context: LoadContext
  private readonly finder: FindAof
  private readonly sumFile: Checksums | null
  private readonly progress: LoadProgress & { totalBytes: number }
  /** The leader is asked when fewer bytes than this are left to load. */
  private askBelow = Number.POSITIVE_INFINITY

  constructor(context: LoadContext, finder: FindAof, sumFile: Checksums | null) {
    this.context = context
    this.finder = finder
    this.sumFile = sumFile
    this.progress = { startedAt: context.turns.clock.wallMs(), totalBytes: 0, loadedBytes: 0 }
  }

  /** @throws Damaged, Fatal or FileError */
  *all(manifest: Manifest): Task {
    const { persistence, server, turns } = this.context
    const parts = partsOf(manifest)
    const sizes = parts.map(part => this.finder.sizeOf(part))
    this.progress.totalBytes = sizes.reduce((a, b) => a + b, 0)
    persistence.load = this.progress
    for (const [i, part] of parts.entries()) {
      const since = turns.clock.wallMs()
      // If the later parts are empty, this one may also have an incomplete end.
      const isLast = sizes.slice(i + 1).every(size => size === 0)
      yield* this.whole(part, isLast)
      const what = `${part === manifest.base ? 'base' : 'incr'} file ${part.name}`
      server.logger.notice(`DB loaded from ${what}: ${secondsSince(this.context, since)} seconds`)
    }
  }

  /** Loads what precedes the damage. False if that fails too. */
  *before(parts: readonly AofPart[], { path, loadable }: Damaged): Task<boolean> {
    for (const part of parts) {
      const isDamaged = this.finder.pathOf(part) === path
      const loader = this.loaderOf(part, isDamaged ? [] : this.expected(part))
      try {
        if (!isDamaged || loadable > 0) yield* this.feed(part, loader, isDamaged ? loadable : undefined)
      } catch (error) {
        if (!(error instanceof AofError || error instanceof FileError)) throw error
        loader.discard()
        return false
      }
      // An old file in its place does not continue the parts before it.
      if (isDamaged) return !this.log.hasGap
    }
    return true
  }

  private expected({ name }: AofPart): ExpectedSum[] {
    return expectedOf(this.sumFile, name, this.context.persistence.aof.files.sumFile.bootId)
  }

  private loaderOf({ name }: AofPart, expected: readonly ExpectedSum[]): AofLoader {
    const check = new PartCheck(expected)
    this.sums.set(name, check.sums)
    return new AofLoader(this.context.engine, undefined, this.log, check)
  }

  private *whole(part: AofPart, isLast: boolean): Task {
    const loader = this.loaderOf(part, this.expected(part))
    const mayBeCut = isLast && !WRITTEN_WHOLE.test(part.name)
    try {
      const end = yield* this.feed(part, loader, undefined, mayBeCut ? left => this.findCut(left) : undefined)
      if (end.shortfall !== null) this.fallsShort(part, end.shortfall, mayBeCut)
      this.lacksWritten ||= loader.check.lacksWritten
      if (!end.torn) return
      if (!loader.done) this.checkTorn(part, loader, isLast)
      const why = loader.done ? 'uncommitted' : end.openTransaction ? 'open transaction' : 'torn'
      this.excess = { part, sums: loader.check.sums, valid: end.valid, splitsFrame: loader.splitsFrame, why }
    } catch (error) {
      if (!(error instanceof AofError || error instanceof FileError)) throw error
      loader.discard()
      throw yield* this.explain(part, loader, error, isLast)
    }
  }

  private *feed(
    part: AofPart,
    loader: AofLoader,
    limit = Number.POSITIVE_INFINITY,
    beforePiece?: (bytesAfter: number) => Task,
  ): Task<AofEnd> {
    const { context, log } = this
    const { sums } = loader.check
    const path = this.finder.pathOf(part)
    if (context.files.infoNow(path).size === 0) return loader.finish()
    const file = yield* openToRead(context, path)
    if (file instanceof FileError) throw file
    log.enter(context.persistence.aof.files.repair.readable(part.name, sums))
    yield* feedFile(context, file, loader, this.progress, { beforePiece, limit })
    context.turns.begin()
    const end = loader.finish()
    log.leave(end.offset ?? (loader.image === null ? null : 0))
    this.place = end.place
    this.diverged = end.diverged
    this.hasSkipped ||= loader.hasSkipped
    this.offset = end.offset ?? this.offset
    if (end.origin !== undefined) this.origin = end.origin
    if (loader.image !== null) context.persistence.loaded(loader.image)
    return end
  }

  /** A leader may be elected during the load, so it is looked for again as the end comes nearer. */
  private *findCut(bytesAfter: number): Task {
    if (bytesAfter >= this.askBelow) return
    const leading = yield* askLeader(this.context.quorum, this.context.turns)
    this.askBelow = leading === null ? bytesAfter / 16 : 0
    if (leading !== null) this.log.follow(leading)
  }

  /** On a server alone, `aof-load-truncated` decides about a last part that has lost its end. */
  private fallsShort(part: AofPart, what: string, isLast: boolean): void {
    const { damage, store } = this.context.server
    const path = this.finder.pathOf(part)
    if (!isLast || !store.bool('aof-load-truncated') || hasOtherCopies(this.context)) {
      const advice = `Put back a copy of the file. ${onPurpose(this.context)}`
      throw new Damaged(
        path,
        what,
        [advice, isLast ? unexpectedEnd(part.name) : NOT_THE_LAST],
        Number.POSITIVE_INFINITY,
      )
    }
    const absolute = this.context.files.resolve(path)
    damage.found(absolute, what, 'Its last writes are lost, which aof-load-truncated allows.')
    damage.unrepaired.delete(absolute)
  }

  private checkTorn(part: AofPart, { check, valid }: AofLoader, isLast: boolean): void {
    const { name } = part
    const { logger, store } = this.context.server
    if (valid === 0 && WRITTEN_WHOLE.test(name)) throw new AofError('a base without any complete data', 0)
    if (isLast && store.bool('aof-load-truncated')) return
    const what = `ends inside a command: it is whole up to byte ${valid}`
    const lines = [`The append only file ${name} ${what}`, this.repairOf(part, valid, isLast)]
    if (!isLast)
      throw new Damaged(this.finder.pathOf(part), `it ${what}`, [...lines, NOT_THE_LAST], check.verified)
    for (const line of lines) logger.warning(line)
    throw new Fatal(unexpectedEnd(name))
  }

  /** A flipped bit may look like an unknown command or a later version, so the checksum file is asked too. */
  private *explain(
    part: AofPart,
    loader: AofLoader,
    error: AofError | FileError,
    isLast: boolean,
  ): Task<Error> {
    const { files, server } = this.context
    const { lastLine, verified } = loader.check
    const path = this.finder.pathOf(part)
    if (error instanceof FileError) {
      const line = `Can't open the append-only file ${part.name} for reading: ${error.message}`
      const what = faultOfRead(error)
      return what === null ? new Fatal(line) : new Damaged(path, what, [line], verified)
    }
    const isSum = error instanceof WrongSum
    const repair = this.repairOf(part, isSum ? lastLine : loader.valid, isLast)
    const advice = isSum ? `${repair}. ${onPurpose(this.context)}` : repair
    const lines = linesOf(log => reportAof(log, part.name, error, advice))
    if (error.image !== null && isDamage(error.image)) lines.unshift(`Put back a copy of ${part.name}.`)
    const expected = this.expected(part).find(({ size }) => size > error.offset)
    const isWrong =
      (error.image === null ? error.isDamage : isDamage(error.image)) ||
      (expected === undefined ? this.isSuspect(error) : (yield* compareFile(files, path, expected)) !== null)
    const place = isSum || error.image !== null ? '' : ` at byte offset ${error.offset}`
    if (isWrong) return new Damaged(path, error.message + place, lines, verified)
    for (const line of lines) server.logger.warning(line)
    return new Fatal(null)
  }

  /** Whether an error in unverified bytes counts as damage. A full sync does no harm if it is none. */
  private isSuspect({ isUnsupported, message }: AofError): boolean {
    if (/^unknown command '.*[^\w.|-].*'$/s.test(message)) return true
    const isOurs = this.sumFile === null ? this.finder.namesHistory() : hasOtherCopies(this.context)
    return isOurs && !isUnsupported && !message.startsWith(DOES_NOT_FIT)
  }

  /** What to do about a part that is whole up to byte `valid`. Redis's own advice stays the last line. */
  private repairOf(part: AofPart, valid: number, isLast: boolean): string {
    const path = this.context.files.resolve(this.finder.pathOf(part))
    if (valid === 0 && WRITTEN_WHOLE.test(part.name) && this.sumFile !== null)
      return `Put back a copy of ${path}`
    if (valid === 0 && this.sumFile === null) {
      return `Nothing in ${path} can be loaded. Put back a copy; or, to give it up, put an empty file there`
    }
    const gap = isLast ? '' : ', which the later parts may build on'
    return (
      `Put back a copy of the file. Or, to give up what follows byte ${valid}${gap}, run: ` +
      `holdfast check --fix ${path}`
    )
  }
}

const NOT_THE_LAST = 'Fatal error: the truncated file is not the last file'

function unexpectedEnd(name: string): string {
  return (
    `Unexpected end of file reading the append only file ${name}. You can: ` +
    '1) Make a backup of your AOF file, then use holdfast check --fix <filename.manifest>. ' +
    "2) Alternatively you can set the 'aof-load-truncated' configuration option to yes and restart " +
    'the server.'
  )
}
