/**
 * Sends lost writes to the active site, each once, and none to a key that has changed there since the
 * promotion. All writes of a key go in one transaction, which fails if the key changes after the last look at
 * it. That also stores the progress, so a repeated command continues, from any machine.
 */
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import { errorIn, listIn, type Value } from '../../core/connect/values.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { keyFilter } from '../../core/files/key-filter.ts'
import { count, size } from '../../core/output/output.ts'
import { lineOf, type Request, type Write } from './lost-file.ts'
import { bytesOf, type Group, groupsOf, type Key } from './lost-groups.ts'
import { Progress } from './lost-progress.ts'
import { appended, withLiveExpiry } from './lost-rewrites.ts'
import { type Connection, inDatabases, LostTarget } from './lost-target.ts'

const BATCH_BYTES = 32 * 1024
/** A larger group goes in pieces if all its keys may be overwritten. */
const PIECE_BYTES = 2 ** 20
/** A larger transaction would stop the server for seconds. */
const GROUP_BYTES_MAX = 32 * 2 ** 20
/** Of a transaction that fails although none of its keys is found changed. */
const TRIES_MAX = 5
const SHOWN_CHARS = 200
const LAST_ID = `${2n ** 64n}-0`

interface Options {
  readonly skips: ReadonlySet<string>
  /** Patterns of the keys that get their writes even if they have changed. */
  readonly overwrite?: readonly string[] | undefined
  readonly split?: boolean | undefined
  /** Goes on if the progress of an earlier replay is gone. Progress that is there still counts. */
  readonly startOver?: boolean | undefined
  readonly dryRun?: boolean | undefined
  print(line: string): void
  warn(line: string): void
}

const writesIn = (groups: readonly Group[]): Write[] => groups.flatMap(({ writes }) => writes)
const keysIn = (groups: readonly Group[]): Key[] => groups.flatMap(({ keys }) => keys)
const keyText = ({ db, name }: Key): string => `${lineOf([name])}${db === '0' ? '' : ` (database ${db})`}`

export class Replay {
  readonly counts = { earlier: 0, applied: 0, skipped: 0, failed: 0, held: 0 }
  private readonly target: LostTarget
  private readonly key: string
  private readonly options: Options
  /** Whether a change of that key holds its group back. */
  private readonly isGuarded: (key: Key) => boolean
  /** The changed streams that may be overwritten, and to which the lost writes only add. */
  private streams = new Set<Key>()
  private progress!: Progress
  /** The key's value, as far as this run knows. */
  private stored: Value = null

  constructor(connection: Connection, title: string, options: Options) {
    const matches = options.overwrite?.length ? (keyFilter(options.overwrite) ?? (() => true)) : () => false
    this.target = new LostTarget(connection, title)
    this.key = `holdfast:${title}`
    this.options = options
    this.isGuarded = ({ name }) => !matches(latin1Bytes(name), 0, name.length)
  }

  /** @throws Mistake */
  async run(writes: readonly Write[]): Promise<void> {
    const { counts, key, options, target } = this
    await target.open(new Set(writes.map(({ db }) => db)))
    this.stored = (await target.ask([['GET', key]]))[0]!
    if (this.stored === null && !options.startOver && (await target.recalls(key)))
      throw new Mistake(
        `Nothing was changed: the key ${key}, which has the progress of a replay, may have been evicted, ` +
          'deleted or flushed. To replay without it, add --start-over; --overwrite then repeats any writes ' +
          'that were replayed before.',
      )
    const progress = (this.progress = new Progress(writes, key, this.stored as string | null))
    const skipped = writes.filter(write => !progress.has(write) && options.skips.has(write.request[0]))
    progress.mark(skipped)
    const open = writes.filter(write => !progress.has(write))
    counts.skipped = skipped.length
    counts.earlier = writes.length - open.length - skipped.length
    const groups = await this.survey(groupsOf(open, options.split === true))
    if (options.dryRun) counts.applied = writesIn(groups).length
    else if (groups.length + skipped.length > 0)
      // The progress has up to a bit for each write, and must not outweigh the batches.
      for (const batch of this.batchesOf(groups, BATCH_BYTES + writes.length / 8)) await this.send(batch)
  }

  /** Lists the keys that have changed, before anything is written. Returns the groups to replay. */
  private async survey(groups: readonly Group[]): Promise<Group[]> {
    const { isGuarded, options, target } = this
    const changed = await target.changedAmong(keysIn(groups))
    if (target.doubt !== null && changed.size > 0 && !options.overwrite?.length && !options.dryRun)
      throw new Mistake(
        `Nothing was changed. ${target.doubt} --dry-run lists the keys; name those to replay with ` +
          "--overwrite <pattern>, or all with --overwrite '*'.",
      )
    if (target.doubt !== null) options.warn(target.doubt)
    const how = target.isSite
      ? `${target.doubt ? 'Perhaps changed' : 'Changed'} since the promotion`
      : 'Present on the target'
    const fit = this.holdBack(groups, changed, how)
    const large = fit.filter(({ bytes, keys }) => bytes > GROUP_BYTES_MAX && keys.some(isGuarded))
    this.counts.held += writesIn(large).length
    this.list(
      `Tied to over ${size(GROUP_BYTES_MAX)} of writes, too many for one step, and left alone`,
      keysIn(large),
    )
    const taken = fit.filter(group => !large.includes(group))
    const overwritten = keysIn(taken).filter(key => changed.has(key))
    this.streams = new Set(overwritten.filter(({ only }) => only === 'XADD'))
    this.list(`${how}, and replayed because of --overwrite`, overwritten)
    return taken
  }

  /** Returns the other groups. */
  private holdBack(groups: readonly Group[], changed: ReadonlySet<Key>, how: string): Group[] {
    const bars = (key: Key): boolean => changed.has(key) && this.isGuarded(key)
    const { held = [], fit = [] } = Object.groupBy(groups, ({ keys }) => (keys.some(bars) ? 'held' : 'fit'))
    const way = this.options.split ? '' : ' or a transaction (see --split)'
    this.counts.held += writesIn(held).length
    this.list(`${how}, and left alone`, keysIn(held).filter(bars))
    this.list(
      `Tied to those by a command${way}, and left alone`,
      keysIn(held).filter(key => !bars(key)),
    )
    return fit
  }

  private list(title: string, keys: readonly Key[]): void {
    if (keys.length > 0) this.options.print(`${title} (${count(keys.length, 'key')}):`)
    for (const key of keys) this.options.print(`  ${keyText(key)}`)
  }

  private *batchesOf(groups: readonly Group[], bytesMax: number): Generator<Group[]> {
    let batch: Group[] = []
    let bytes = 0
    for (const piece of groups.values().flatMap(group => this.piecesOf(group))) {
      if (bytes > 0 && bytes + piece.bytes > bytesMax) {
        yield batch
        batch = []
        bytes = 0
      }
      batch.push(piece)
      bytes += piece.bytes
    }
    yield batch
  }

  private *piecesOf(group: Group): Generator<Group, undefined> {
    if (group.bytes <= PIECE_BYTES || group.keys.some(this.isGuarded)) return void (yield group)
    const keys = group.keys.filter(key => this.streams.has(key))
    let piece: Group = { keys, writes: [], bytes: 0 }
    for (const write of group.writes) {
      if (piece.bytes >= PIECE_BYTES && write.unit !== piece.writes.at(-1)!.unit) {
        yield piece
        piece = { keys, writes: [], bytes: 0 }
      }
      piece.writes.push(write)
      piece.bytes += bytesOf(write)
    }
    yield piece
  }

  private async send(batch: readonly Group[]): Promise<void> {
    const { key, target } = this
    for (let groups = batch, tries = 0; tries < TRIES_MAX;) {
      const [, , stored] = await target.ask([['UNWATCH'], ['WATCH', key], ['GET', key]])
      if (stored !== this.stored) break
      const changed = await target.changedAmong(keysIn(groups).filter(this.isGuarded), true)
      if (changed.size > 0) {
        groups = this.holdBack(groups, changed, 'Changed during the replay')
        tries = 0
      } else if (await this.commit(groups)) return
      else tries++
    }
    throw new Mistake('Another replay is running, or the primary has changed.')
  }

  /** False if a watched key has changed. */
  private async commit(groups: readonly Group[]): Promise<boolean> {
    const { counts, key, options, progress, target } = this
    const writes = writesIn(groups).sort((a, b) => a.index - b.index)
    const renumbered = await this.renumber(groups)
    const [seconds, micros] = listIn((await target.ask([['TIME']]))[0])
    const nowMs = 1000 * Number(seconds) + Math.floor(Number(micros) / 1000)
    const requests = inDatabases(
      writes.map(write => ({
        db: write.db,
        request: renumbered.get(write) ?? withLiveExpiry(write.request, nowMs),
      })),
    )
    progress.mark(writes)
    const { text } = progress
    const replies = (await target.ask([['MULTI'], ...requests, ['SET', key, text], ['EXEC']])).at(-1)
    if (!Array.isArray(replies)) {
      progress.mark(writes, false)
      return false
    }
    this.stored = text
    const { length } = [...renumbered.values()].filter(([, , id]) => id === '*')
    if (length > 0) options.print(`Gave new IDs to ${count(length, 'entry', 'entries')} of streams.`)
    for (const [at, request] of requests.entries()) {
      if (request[0] === 'SELECT') continue
      const error = errorIn(replies[at])
      counts[error === null ? 'applied' : 'failed']++
      if (error !== null) options.warn(`${lineOf(request).slice(0, SHOWN_CHARS)}: ${error}`)
    }
    return true
  }

  /** A stream takes no entry before its last. */
  private async renumber(groups: readonly Group[]): Promise<Map<Write, Request>> {
    const lastIds = new Map<string, string | undefined>()
    const renumbered = new Map<Write, Request>()
    for (const key of keysIn(groups))
      if (this.streams.has(key)) lastIds.set(`${key.db} ${key.name}`, await this.target.lastIdOf(key))
    for (const write of writesIn(groups).filter(({ request }) => request[0] === 'XADD')) {
      const stream = `${write.db} ${write.request[1]}`
      const lastId = lastIds.get(stream)
      if (lastId === undefined) continue
      const request = appended(write.request, lastId)
      renumbered.set(write, request)
      if (request[2] === '*') lastIds.set(stream, LAST_ID)
    }
    return renumbered
  }
}
