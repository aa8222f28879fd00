/** Loads a snapshot of a shard, and runs the log that follows it. */
import {
  contentOf,
  databasesAfter,
  partName,
  type SnapshotContent,
  snapshotName,
} from '../../../server/backup/layout.ts'
import type { Engine } from '../../../server/engine/engine.ts'
import type { Server } from '../../../server/engine/server.ts'
import type { Database } from '../../../server/keyspace/database.ts'
import { AofError } from '../../../server/persistence/aof/aof-error.ts'
import { AofLoader } from '../../../server/persistence/aof/aof-loader.ts'
import { hasRedisPaths } from '../../../server/persistence/path-rules.ts'
import { RdbLoader } from '../../../server/persistence/rdb-loader.ts'
import { RdbError } from '../../../server/rdb/rdb-error.ts'
import { withView } from '../../../shared/bytes/view.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { encodeRequest } from '../../../shared/resp/request.ts'
import { sentence } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { explainLackOfRoom } from '../../core/files/arena-size.ts'
import { type Bypass, BypassingLoader, keysNamedIn } from './bypass.ts'
import { readAhead } from './read-ahead.ts'
import { scratchEngine } from './scratch-server.ts'
import type { Route, ShardHistory } from './shard-history.ts'

/** A log up to this size is kept in memory, to be read twice. */
const SHORT_LOG_BYTES = 128 * 2 ** 20

export interface Helpers {
  readonly witness?: Witness
  readonly bypass?: Bypass | undefined
}

export interface Witness {
  /** The log between two marks is about to run. */
  interval(fromMs: number, untilMs: number): void
  /** DEL or UNLINK is about to run. */
  deletion?(db: Database, args: Args): void
  /** RESTORE has run, by which MIGRATE delivers a key. */
  restored?(db: Database, args: Args): void
}

class WitnessedLoader extends AofLoader {
  private readonly witness: Witness | undefined
  private readonly databases: readonly Database[]
  private database: Database

  constructor(engine: Engine, witness: Witness | undefined) {
    super(engine)
    this.witness = witness
    this.databases = engine.server.keyspace.databases
    this.database = this.databases[0]!
  }

  override takeCommand(args: Args, end: number): void {
    const { witness } = this
    if (witness && args.is(0, 'SELECT')) this.database = this.databases[args.integer(1)] ?? this.database
    if (witness?.deletion && (args.is(0, 'DEL') || args.is(0, 'UNLINK')))
      witness.deletion(this.database, args)
    super.takeCommand(args, end)
    if (witness?.restored && (args.is(0, 'RESTORE') || args.is(0, 'RESTORE-ASKING')))
      witness.restored(this.database, args)
  }
}

export function bytesOf({ snapshot, pieces }: Route): number {
  return snapshot === undefined ? 0 : snapshot.bytes + pieces.at(-1)!.until - snapshot.offset
}

export class Replay {
  readonly server: Server
  readonly content: SnapshotContent
  readonly engine: Engine
  private readonly history: ShardHistory
  private readonly route: Route

  private constructor(history: ShardHistory, route: Route, content: SnapshotContent, engine: Engine) {
    this.server = engine.server
    this.history = history
    this.route = route
    this.content = content
    this.engine = engine
  }

  /** The route must have a snapshot. */
  static async open(history: ShardHistory, route: Route): Promise<Replay> {
    const bytes = await history.store.get(`${history.shard}/${snapshotName(route.snapshot!)}`)
    const content = contentOf(bytes)
    // Each part has had its checksum compared.
    const directives = {
      databases: String(databasesAfter(content)),
      'propagation-error-behavior': 'panic',
      rdbchecksum: 'no',
    }
    return new Replay(history, route, content, scratchEngine(directives, content.renamed))
  }

  /** `advance` gets the size of each step; they add up to `bytesOf` the route. */
  async run({ witness, bypass }: Helpers, advance: (bytes: number) => void): Promise<void> {
    const { engine, history, route, server } = this
    const isShort = bytesOf(route) - route.snapshot!.bytes <= SHORT_LOG_BYTES
    try {
      const log = bypass && isShort ? await Array.fromAsync(this.intervals()) : null
      const isNamed =
        log &&
        keysNamedIn(
          engine,
          log.map(({ bytes }) => bytes),
        )
      const whole = (): RdbLoader => new RdbLoader(server, server.keyspace.databases, { dropExpired: false })
      await this.loadSnapshot(isNamed ? new BypassingLoader(engine, bypass!, isNamed) : whole(), advance)
      const loader = new WitnessedLoader(engine, witness)
      const select = withView(encodeRequest(['SELECT', String(this.content.db)]))
      loader.push(select, 0, select.length)
      for await (const { fromMs, untilMs, bytes } of log ?? this.intervals()) {
        witness?.interval(fromMs, untilMs)
        loader.push(bytes, 0, bytes.length)
        advance(bytes.length)
      }
    } catch (error) {
      if (!(error instanceof AofError || error instanceof RdbError)) throw error
      explainLackOfRoom(error)
      throw new Mistake(
        sentence(`The backup${history.ofShard} cannot be loaded by this release: ${error.message}`),
      )
    }
  }

  private async loadSnapshot(loader: RdbLoader, advance: (bytes: number) => void): Promise<void> {
    const { store, shard } = this.history
    const { upload } = this.route.snapshot!
    const parts = Array.from({ length: this.content.parts }, (_, at) => `${shard}/${partName(upload, at)}`)
    for await (const [, bytes] of readAhead(parts, name => store.get(name)))
      advance(loader.push(bytes, 0, bytes.length))
    loader.finish()
    loader.takeLibraries()
    this.server.logHasRedisPaths = hasRedisPaths(loader.auxiliary)
    this.server.metadata.replace(loader.metadata)
  }

  /** The log after the snapshot, from mark to mark. */
  async *intervals(): AsyncGenerator<{ fromMs: number; untilMs: number; bytes: Uint8Array }> {
    let { offset, timeMs: fromMs } = this.route.snapshot!
    const contents = readAhead(this.route.pieces, ({ segment }) => this.history.read(segment))
    for await (const [{ segment, until }, { index, log }] of contents) {
      for (const [untilMs, markOffset] of index) {
        const end = Math.min(markOffset, until)
        if (end <= offset) continue
        yield { fromMs, untilMs, bytes: withView(log.subarray(offset - segment.start, end - segment.start)) }
        offset = end
        fromMs = untilMs
      }
    }
  }
}
