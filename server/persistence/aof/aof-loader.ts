/**
 * Loads one file of an append only file into the data set: first the RDB image, if it begins with one, then
 * the commands, each run as written. Timestamps (`#TS:...`) are skipped, and the last line may be a position
 * in the replication history (`place-line.ts`). A transaction counts only if its EXEC is there, and a frame
 * only with its checksum. Errors name the byte where the file is wrong.
 */

import type { Crc64 } from '../../../shared/bytes/crc64.ts'
import { latin1 } from '../../../shared/bytes/text.ts'
import { withView } from '../../../shared/bytes/view.ts'
import type { Client, Queued } from '../../../shared/client/client.ts'
import { type CommandEntry, flagBit } from '../../../shared/command/entry.ts'
import type { Args } from '../../../shared/resp/args.ts'
import type { Engine } from '../../engine/engine.ts'
import { type Change, MALFORMED, readRequest } from '../../engine/metadata/format.ts'
import { pushCopy } from '../../engine/queued-copy.ts'
import { CHANGED_FIELD } from '../../engine/since-promotion.ts'
import { isOfModule } from '../../engine/skipped-commands.ts'
import { controlBody, controlKind } from '../../log/control-records.ts'
import { CRC } from '../../log/frame.ts'
import { unwrapOptional } from '../../log/optional-commands.ts'
import { SESSIONS_FIELD } from '../../log/session-table.ts'
import { DOES_NOT_FIT, isLackOfRoom, ROOM_ADVICE } from '../../memory/reserve.ts'
import { RdbError, tooManyDatabases } from '../../rdb/rdb-error.ts'
import { noteWriter } from '../file-dialect.ts'
import { clientOfFile } from '../inline-commands.ts'
import { clientsOfLogs, hasRedisPaths, REDIS_PATHS } from '../path-rules.ts'
import { RdbLoader } from '../rdb-loader.ts'
import type { StreamPlace } from '../rdb-start.ts'
import { writtenAt } from './annotations.ts'
import { AofError, badFormat } from './aof-error.ts'
import { AofReader, type EntryTaker } from './aof-reader.ts'
import type { LoadedLog } from './loaded-log.ts'
import { PartCheck } from './part-check.ts'
import { readDiverged, readOffset, readOrigin, readPlace } from './place-line.ts'
import { isTornFrame } from './torn-end.ts'

/** The state of a file at its end. */
export interface AofEnd {
  /** The file consists of complete commands and transactions up to this byte. */
  readonly valid: number
  /** More bytes follow: the beginning of a command, transaction or frame (`torn-end.ts`), or zeros. */
  readonly torn: boolean
  /** How it falls short of what the checksum file says, or null. */
  readonly shortfall: string | null
  /** It is a transaction without its EXEC. */
  readonly openTransaction: boolean
  /** The position of the data in the replication history, if the file ends with it. */
  readonly place: StreamPlace | null
  /** Address of the primary that the data comes from; undefined when the file does not say. */
  readonly origin: string | null | undefined
  /** The command at which the replica that wrote the file has diverged, if the file ends with it. */
  readonly diverged: string | null
  /** The replication offset at byte `valid`; null when the file does not say. */
  readonly offset: number | null
}

/** The possible beginnings: an RDB image (the second form is Valkey 9's), an annotation, a command. */
export const MAGICS: readonly string[] = ['REDIS', 'VALKE', 'VCS\x01\x01', 'VCS\x01\x02']
const MAGIC_BYTES = 5

export class AofLoader implements EntryTaker {
  /** True when the rest was written after `until`, or is to be cut (`LoadedLog.cutAt`). */
  done: boolean
  /** The loader of the RDB image, if the file begins with one. */
  image: RdbLoader | null
  /** Number of commands that were skipped because they are about keys of types that we lack. */
  skippedCommands: number
  /** With `until`: the first timestamp, or 0; and whether commands come before it. */
  firstTimestamp = 0
  hasUndated = false
  readonly check: PartCheck
  private readonly engine: Engine
  private readonly client: Client
  /** The first bytes of the file, until its form is known. */
  private head: string | null
  private readonly reader: AofReader
  /** The end of the last complete command outside a transaction. */
  valid: number
  /** That is within a frame, so a file that is cut there needs a checksum. */
  splitsFrame = false
  private isInFrame = false
  /** Seconds since 1970. */
  private readonly until: number
  private readonly log: LoadedLog | null
  private queue: Queued[] | null
  /** The changes of the metadata that wait for the end of their transaction. */
  private readonly changes: Change[]
  private commandsTaken: number
  /** The position in the last line, if that was not a command. */
  private place: StreamPlace | null
  private origin: string | null | undefined
  private diverged: string | null
  /** The replication offsets after the last command and at `valid`; NaN while unknown. */
  private offset: number
  private validOffset: number

  constructor(
    engine: Engine,
    until = Number.POSITIVE_INFINITY,
    log: LoadedLog | null = null,
    check = new PartCheck(),
  ) {
    const { server } = engine
    this.check = check
    this.log = log
    this.done = false
    this.until = until
    this.image = null
    this.skippedCommands = 0
    this.engine = engine
    server.sessionTable.discard()
    this.client = clientOfFile(server)
    clientsOfLogs.add(this.client)
    this.head = ''
    this.reader = new AofReader(this)
    this.valid = 0
    this.queue = null
    this.changes = []
    this.commandsTaken = 0
    this.place = null
    this.origin = undefined
    this.diverged = null
    this.offset = NaN
    this.validOffset = NaN
  }

  /** Number of keys from the image and commands so far. */
  get taken(): number {
    return this.commandsTaken + (this.image?.taken ?? 0)
  }

  /** Whether the data set lacks something that the file has. */
  get hasSkipped(): boolean {
    return this.skippedCommands > 0 || (this.image?.skipped.count ?? 0) > 0
  }

  /**
   * Loads the next bytes of the file, `chunk[off, off + len)`; see `FileTaker`. Once it is `done`, they only
   * serve to verify the earlier ones.
   * @throws AofError
   */
  push(chunk: Uint8Array, off: number, len: number, sum?: Crc64): void {
    this.check.enter(chunk.subarray(off, off + len))
    if (!this.done) this.parse(chunk, off, len, sum)
    this.check.leave(this.reader.waits ? this.reader.at : undefined)
  }

  private parse(chunk: Uint8Array, off: number, len: number, sum?: Crc64): void {
    const end = off + len
    let from = off
    if (this.head !== null) {
      const more = Math.min(len, MAGIC_BYTES - this.head.length)
      this.head += latin1(chunk, off, more)
      from += more
      const { head } = this
      if (head.length < MAGIC_BYTES && MAGICS.some(magic => magic.startsWith(head))) return
      this.begin(this.head)
    }
    if (this.image !== null && !this.image.done) {
      from += this.load(this.image, chunk, from, end - from, sum)
    }
    if (from === 0 && end > 0) this.run(chunk, end)
    else if (from < end) this.run(withView(chunk.subarray(from, end)), end - from)
  }

  /**
   * The file has ended. `isTrusted`: its last frame needs no checksum.
   * @throws AofError
   */
  finish(isTrusted = false): AofEnd {
    if (this.head !== null && this.head !== '') this.begin(this.head)
    const { image } = this
    if (image !== null && !image.done) this.guard(() => image.finish())
    while (this.reader.waits) this.endFrame(isTrusted)
    this.check.leave()
    this.reader.finish()
    const shortfall = this.check.finish()
    this.log?.reach(this.valid, this.validOffset)
    const torn = this.valid < this.reader.size
    const { diverged, origin, place, queue, valid } = this
    const offset = Number.isNaN(this.validOffset) ? null : this.validOffset
    return {
      valid,
      torn,
      shortfall,
      openTransaction: queue !== null,
      place: torn ? null : place,
      origin,
      diverged,
      offset,
    }
  }

  /** Of a torn frame, only what the checksum file verifies is loaded. */
  private endFrame(isTrusted: boolean): void {
    const { check, reader } = this
    const rest = reader.unfinished()
    const isTorn = !isTrusted && rest !== null && isTornFrame(rest, !Number.isNaN(this.offset))
    if (isTorn) check.leave()
    this.applying(() => reader.release(isTorn ? check.verified : Number.POSITIVE_INFINITY))
  }

  /** Abandons the load. */
  discard(): void {
    this.image?.discard()
  }

  /** The form of the file is known. */
  private begin(head: string): void {
    this.head = null
    const bytes = Buffer.from(head, 'latin1')
    if (MAGICS.includes(head)) {
      const { server } = this.engine
      server.logger.notice('Reading RDB base file on AOF loading...')
      // The commands that follow may give a key more time, or read it.
      this.image = new RdbLoader(server, server.keyspace.databases, {
        dropExpired: false,
        engine: this.engine,
        onEnd: auxiliary => noteWriter(server, auxiliary),
      })
      this.load(this.image, bytes, 0, bytes.length)
    } else this.run(bytes, bytes.length)
  }

  private load(image: RdbLoader, chunk: Uint8Array, off: number, len: number, sum?: Crc64): number {
    let taken = 0
    this.guard(() => {
      taken = image.push(chunk, off, len, sum)
    })
    this.reader.skip(taken)
    if (image.done) {
      this.offset = image.aofOffset
      this.reach(this.reader.at)
      image.takeLibraries()
      this.engine.server.logHasRedisPaths = hasRedisPaths(image.auxiliary)
      this.engine.server.metadata.replace(image.metadata)
      this.engine.server.sessionTable.replace(image.auxiliary.get(SESSIONS_FIELD))
      this.engine.server.sincePromotion.replace(image.auxiliary.get(CHANGED_FIELD))
    }
    return taken
  }

  private guard(act: () => void): void {
    try {
      act()
    } catch (error) {
      if (error instanceof RdbError) throw new AofError(error.message, error.offset, badFormat, error)
      throw error
    }
  }

  /** Runs the commands in `bytes[0, n)`. */
  private run(bytes: Uint8Array, n: number): void {
    this.applying(() => this.reader.push(bytes, n))
  }

  private applying(read: () => void): void {
    const { clients, keyspace } = this.engine.server
    clients.current = this.client
    keyspace.state.applying = true
    try {
      read()
    } catch (error) {
      if (!isLackOfRoom(error)) throw error
      if (keyspace.detached.held) keyspace.detached.discard()
      this.refuse(DOES_NOT_FIT, () => ROOM_ADVICE)
    } finally {
      keyspace.state.applying = false
      clients.current = null
    }
  }

  takeCommand(args: Args, end: number): void {
    this.done = this.offset === this.log?.cutAt && this.queue === null
    if (this.done) return
    const control = controlKind(args)
    const { sessionTable } = this.engine.server
    if (control === 'journal') this.engine.server.journal?.take(controlBody(args, control))
    if (control === 'metadata') this.changes.push(readRequest(args) ?? this.refuse(MALFORMED))
    else if (control === 'proxy') sessionTable.stage(controlBody(args, control))
    else this.take(unwrapOptional(args))
    if (this.queue === null) sessionTable.commit()
    if (this.changes.length > 0 && this.queue === null)
      this.engine.server.metadata.apply(this.changes.splice(0))
    this.place = null
    this.diverged = null
    this.offset += end - this.reader.at
    if (this.queue === null) this.reader.applied()
    this.reach(end)
  }

  takeHead(length: number, end: number): void {
    this.isInFrame = true
    this.log?.frameLine(this.reader.at, end, this.offset, length)
  }

  takeSum(sum: number, end: number): void {
    this.check.line(sum, end, this.queue !== null)
    if (this.done) return
    this.isInFrame = false
    this.log?.frameLine(this.reader.at, end, this.offset)
    this.place = null
    this.reach(end)
  }

  takeAnnotation(line: Args, end: number): void {
    if (line.text(0).startsWith(CRC)) this.check.line(-1, end)
    if (line.text(0) === REDIS_PATHS.line) this.engine.server.logHasRedisPaths = true
    this.isInFrame = false
    const time = this.until === Number.POSITIVE_INFINITY ? 0 : writtenAt(line)
    if (this.firstTimestamp === 0) this.hasUndated = this.commandsTaken > 0
    this.firstTimestamp ||= time
    this.done = time > this.until
    if (this.done) return
    this.log?.annotation(line, this.reader.at, end, this.offset, this.queue !== null)
    this.place = readPlace(line)
    this.diverged = readDiverged(line) ?? this.diverged
    this.offset = readOffset(line) ?? this.offset
    const origin = readOrigin(line)
    if (origin !== undefined) this.origin = origin
    this.reach(end)
  }

  private reach(end: number): void {
    if (this.queue !== null) return
    this.valid = end
    this.splitsFrame = this.isInFrame
    this.validOffset = this.offset
  }

  private take(args: Args): void {
    this.commandsTaken++
    const { commands, server } = this.engine
    if (commands.find(args) === null && server.divergence.skipsUnknown(args)) {
      this.skippedCommands++
      return
    }
    const entry = this.find(args)
    if (entry.name === 'multi') {
      if (this.queue !== null) this.complain(entry, args, 'ERR MULTI calls can not be nested')
      this.queue ??= []
    } else if (entry.name === 'exec') {
      const { queue } = this
      if (queue === null) return this.complain(entry, args, 'ERR EXEC without MULTI')
      this.queue = null
      for (const queued of queue) this.apply(queued.entry, queued.args)
    } else if (this.queue !== null) pushCopy(this.queue, entry, args)
    else this.apply(entry, args)
  }

  /** A command has failed; the load goes on unless propagation-error-behavior forbids it. */
  private complain(entry: CommandEntry, args: Args, error: string): void {
    const { divergence, logger } = this.engine.server
    logger.warning(`The command at byte offset ${this.reader.at} of the append only file gave an error`)
    this.log?.doubt()
    divergence.failed('file', entry, args, error)
    if (!divergence.panics('file')) return
    this.refuse(
      `'${entry.name}' has failed`,
      file => `A command of the append only file ${file} has failed, and propagation-error-behavior is panic`,
    )
  }

  private find(args: Args): CommandEntry {
    const entry = this.engine.commands.find(args)?.resolve(args) ?? null
    if (entry === null || entry.run === null) {
      const name = args.text(0, 128)
      const lastWords = (file: string) => `Unknown command '${name}' reading the append only file ${file}`
      if (entry !== null || !isOfModule(args)) this.refuse(`unknown command '${name}'`, lastWords)
      const key = args.argc > 1 ? `the key '${args.text(1, 128)}'` : 'a key'
      const what = `${key} has the unsupported type of a module: unknown command '${name}'`
      throw Object.assign(new AofError(what, this.reader.at, lastWords), { isUnsupported: true })
    }
    const { arity } = entry
    if (arity > 0 ? args.argc !== arity : args.argc < -arity) {
      this.refuse(`'${entry.name}' with ${args.argc - 1} arguments`)
    }
    return entry
  }

  private apply(entry: CommandEntry, args: Args): void {
    const { client, engine } = this
    const { yields } = engine.nested
    // Nobody hears it now, but a subscriber behind a proxy may have missed it.
    if ((entry.flags & flagBit.pubsub) !== 0 && entry.name.endsWith('publish'))
      engine.server.host.keepMessage!(args, entry.name === 'spublish')
    const isSource = yields.concerns(args)
    if (!changes(entry) && !isSource) return
    const { reply } = engine.server
    const { databases } = engine.server.keyspace
    const before = reply.errors
    reply.mute()
    try {
      if (isSource) yields.take(args, engine.apply.bind(engine, client, entry, args))
      else engine.apply(client, entry, args)
    } finally {
      reply.unmute()
    }
    if (this.log !== null) this.log.db = client.db
    if (reply.errors === before) return
    // The following commands would go to the wrong database.
    if (entry.name === 'select') this.refuse(reply.lastError, () => tooManyDatabases(databases.length))
    if (engine.server.divergence.skipsFailed(entry, args, reply.lastError)) this.skippedCommands++
    else this.complain(entry, args, reply.lastError)
  }

  private refuse(what: string, lastWords = badFormat): never {
    throw new AofError(what, this.reader.at, lastWords)
  }
}

/**
 * Whether a command must be run. A primary's stream contains more than changes: PING, PUBLISH, questions to
 * replicas. Files from before Redis 7 contain scripts as they were sent.
 */
function changes({ flags, name }: CommandEntry): boolean {
  if ((flags & flagBit.pubsub) !== 0) return false
  if (name === 'select' || name === 'script|load') return true
  return (flags & (flagBit.write | flagBit.may_replicate)) !== 0
}
