/**
 * What clients have deleted since a flush. An undo leaves that out: the value from before the flush had
 * been superseded, like that of a key which still exists. The log is only read, not run, so a key also counts
 * if it has merely lost members. The target has such a key, and keeps it anyway.
 *
 * A *miss* is a command that found nothing to remove, because the flush had taken its key. One that removes
 * less than the whole key is run on the old value.
 */
import type { StoredFlush } from '../../../server/backup/layout.ts'
import { parseClaim } from '../../../server/backup/slot-claim.ts'
import { StoreError } from '../../../server/backup/store.ts'
import type { Engine } from '../../../server/engine/engine.ts'
import { type Change, readRequest } from '../../../server/engine/metadata/format.ts'
import { readMiss, readNote } from '../../../server/log/backup-notes.ts'
import { controlKind } from '../../../server/log/control-records.ts'
import { unwrapOptional } from '../../../server/log/optional-commands.ts'
import { AofLoader } from '../../../server/persistence/aof/aof-loader.ts'
import { AofReader, type EntryTaker } from '../../../server/persistence/aof/aof-reader.ts'
import { latin1 } from '../../../shared/bytes/text.ts'
import { withView } from '../../../shared/bytes/view.ts'
import { flagBit } from '../../../shared/command/entry.ts'
import { FoundKeys, keyBit } from '../../../shared/command/found-keys.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { encodeRequest } from '../../../shared/resp/request.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { withProgress } from '../../core/output/progress.ts'
import type { Takes } from './bypass.ts'
import { bytesOf, Replay } from './replay.ts'
import type { Route, ShardHistory } from './shard-history.ts'
import type { Turn } from './terms.ts'

/** The names are on the heap. */
const NAMES_MAX = 4_000_000
const MISSES_MAX = 1_000_000
const TOO_MANY = 'they are too many for the memory'
/** A turn begins with a mark and a snapshot, a little after the time that it has noted. */
const FIRST_SNAPSHOT_MS = 100
/** These may delete the key that they write, though its flags do not say so. */
const MAY_DELETE = /^(move|vrem|bitop|(?!restore).*store)$/

export class Deletions implements EntryTaker {
  readonly done = false
  /** Why some are not known, as a clause; null if the log was there from the flush up to now. */
  lack: string | null = null
  /** The slots that the shard has not owned all the time, so that their deletions may be in another log. */
  readonly unowned: Set<number> = new Set()
  /** The times of the flushes so far. A deletion counts for those before it, whatever flushes follow. */
  private readonly flushes: number[] = []
  /** By database and name: how many flushes precede the last deletion. */
  private readonly names = new Map<number, Map<string, number>>()
  /** The misses that remove parts of keys, in order. */
  private readonly misses: { readonly db: number; readonly args: Args; readonly flushes: number }[] = []
  private readonly found = new FoundKeys()
  private engine!: Engine
  private db = 0
  private isAfterFlush = false
  /** What goes during a restore may have been evicted for it, and a second try is to bring that back. */
  private isRestoring = false

  static async since(turns: AsyncIterable<Turn | null> | Turn[], quiet: boolean): Promise<Deletions> {
    const deletions = new Deletions()
    try {
      for await (const turn of turns)
        if (turn === null) deletions.lack ??= 'a part of the history cannot be read from here'
        else if (!(await deletions.read(turn, quiet)))
          deletions.lack ??= `the history${turn.history.ofShard} has a gap`
    } catch (error) {
      if (!(error instanceof Mistake || (error instanceof StoreError && error.isUnreadable))) throw error
      deletions.lack ??= 'the log is damaged'
    }
    return deletions
  }

  /** The test of whether a key has been deleted since that flush. */
  after({ timeMs }: StoredFlush): Takes {
    const before = this.flushes.indexOf(timeMs)
    return (db, bytes, off, len) => (this.names.get(db)?.get(latin1(bytes, off, len)) ?? -1) > before
  }

  takeCommand(logged: Args): void {
    if (controlKind(logged) === 'metadata') return this.takeChange(readRequest(logged))
    const note = controlKind(logged) === 'backup' ? readNote(logged) : null
    if (note !== null && note.kind !== 'mark') this.isRestoring = note.kind === 'restore' && !note.isEnd
    if (note?.kind === 'flush') this.flushes.push(note.timeMs)
    const miss = note === null && controlKind(logged) === 'backup' ? readMiss(logged) : null
    if (miss !== null) return this.isAfterFlush ? this.takeMiss(miss) : undefined
    const args = unwrapOptional(logged)
    const entry = this.engine.find(args)
    if (entry?.name === 'select') this.db = Number(args.text(1))
    if (entry === null || (entry.flags & flagBit.write) === 0 || !this.isAfterFlush) return
    if (!this.isRestoring && entry.keys.find(args, this.found)) this.add(args, entry.name)
  }

  takeAnnotation(): void {}

  get hasMisses(): boolean {
    return this.misses.length > 0
  }

  /** Runs the misses on the data from before the flush. One may fail, as it would have without the flush. */
  repeatMisses(engine: Engine, { timeMs }: StoredFlush): void {
    const before = this.flushes.indexOf(timeMs)
    const loader = new AofLoader(engine)
    engine.server.store.put('propagation-error-behavior', ['ignore'])
    for (const { db, args } of this.misses.filter(({ flushes }) => flushes > before)) {
      const words = Array.from({ length: args.argc }, (_, at) => args.view(at))
      const bytes = withView(Buffer.concat([encodeRequest(['SELECT', `${db}`]), encodeRequest(words)]))
      loader.push(bytes, 0, bytes.length)
    }
  }

  private takeChange(change: Change | null): void {
    if (!this.isAfterFlush || change?.does !== 'SET' || change.kind !== 'backup-slots') return
    for (const [slot, state] of parseClaim(change.value).entries())
      if (state !== 'owned') this.unowned.add(slot)
  }

  private takeMiss(args: Args): void {
    if (args.is(0, 'DEL')) for (let at = 1; at < args.argc; at++) this.addName(args.text(at))
    else if (this.misses.length < MISSES_MAX)
      this.misses.push({ db: this.db, args, flushes: this.flushes.length })
    else this.lack ??= TOO_MANY
  }

  private addName(name: string): void {
    const names = this.names.getOrInsertComputed(this.db, () => new Map())
    if (names.size < NAMES_MAX) names.set(name, this.flushes.length)
    else this.lack ??= TOO_MANY
  }

  private add(args: Args, command: string): void {
    const { at, count, use } = this.found
    for (let i = 0; i < count; i++) {
      const isRemoved = (use[i]! & (keyBit.delete | keyBit.RM)) !== 0
      if (!isRemoved && ((use[i]! & keyBit.RO) !== 0 || !MAY_DELETE.test(command))) continue
      this.addName(args.text(at[i]!))
    }
  }

  /** Reads all the log that there is of a turn. Returns whether it has no gap. */
  private async read({ history, sinceMs, untilMs }: Turn, quiet: boolean): Promise<boolean> {
    const slackMs = this.isAfterFlush ? FIRST_SNAPSHOT_MS : 0
    const routes: Route[] = []
    let reachesBack = false
    for (let endMs = untilMs; !reachesBack;) {
      const end = await history.pointAt(endMs)
      if (end === null || end.damage !== null || end.timeMs < sinceMs) break
      // A snapshot says which database the log has selected.
      const route = await history.routeTo(end, sinceMs)
      const { offset, timeMs, upload } = route.snapshot!
      // A snapshot has the time of the next mark, and its upload that of the last.
      const isAtMark = offset === route.pieces[0]!.segment.start
      reachesBack = isAtMark ? Number.parseInt(upload, 10) <= sinceMs + slackMs : timeMs <= sinceMs
      routes.unshift(route)
      endMs = Math.min(endMs, route.pieces[0]!.segment.firstMs) - 1
    }
    this.isAfterFlush = false
    for (const route of routes) await this.follow(history, route, sinceMs, quiet)
    return reachesBack && routes.length === 1
  }

  private async follow(history: ShardHistory, route: Route, sinceMs: number, quiet: boolean): Promise<void> {
    const replay = await Replay.open(history, route)
    const reader = new AofReader(this)
    this.engine = replay.engine
    this.db = replay.content.db
    const label = `Reading the log${history.ofShard} since the flush`
    await withProgress({ label, total: bytesOf(route) - route.snapshot!.bytes, quiet }, async advance => {
      for await (const { untilMs, bytes } of replay.intervals()) {
        this.isAfterFlush ||= untilMs >= sinceMs
        reader.push(bytes, bytes.length)
        advance(reader.size)
      }
    })
  }
}
