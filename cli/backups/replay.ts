/** Loads a snapshot of a shard, and runs the log that follows it. */
import { partName, type SnapshotContent, snapshotName } from '../../server/backup/layout.ts'
import type { Engine } from '../../server/engine/engine.ts'
import type { Server } from '../../server/engine/server.ts'
import { AofError } from '../../server/persistence/aof/aof-error.ts'
import { AofLoader } from '../../server/persistence/aof/aof-loader.ts'
import { withView } from '../../shared/bytes/view.ts'
import type { Args } from '../../shared/resp/args.ts'
import { encodeRequest } from '../../shared/resp/request.ts'
import { Mistake } from '../mistake.ts'
import { sentence } from '../tools/failure.ts'
import { readAhead } from './read-ahead.ts'
import { scratchEngine } from './scratch-server.ts'
import type { Route, ShardHistory } from './shard-history.ts'

export interface Witness {
  /** The log between two marks is about to run. */
  interval(fromMs: number, untilMs: number): void
  /** DEL or UNLINK is about to run. */
  deletion(args: Args): void
}

class WitnessedLoader extends AofLoader {
  witness: Witness | null = null

  override takeCommand(args: Args, end: number): void {
    if (this.witness !== null && (args.is(0, 'DEL') || args.is(0, 'UNLINK'))) this.witness.deletion(args)
    super.takeCommand(args, end)
  }
}

export function bytesOf({ snapshot, pieces }: Route): number {
  return snapshot === undefined ? 0 : snapshot.bytes + pieces.at(-1)!.until - snapshot.offset
}

export class Replay {
  readonly server: Server
  private readonly history: ShardHistory
  private readonly route: Route
  private readonly content: SnapshotContent
  private readonly loader: WitnessedLoader

  private constructor(history: ShardHistory, route: Route, content: SnapshotContent, engine: Engine) {
    this.server = engine.server
    this.history = history
    this.route = route
    this.content = content
    this.loader = new WitnessedLoader(engine)
  }

  /** The route must have a snapshot. */
  static async open(history: ShardHistory, route: Route): Promise<Replay> {
    const bytes = await history.store.get(`${history.shard}/${snapshotName(route.snapshot!)}`)
    const content: SnapshotContent = JSON.parse(Buffer.from(bytes).toString())
    // Each part has had its checksum compared.
    const directives = {
      databases: String(content.databases),
      'propagation-error-behavior': 'panic',
      rdbchecksum: 'no',
    }
    return new Replay(history, route, content, scratchEngine(directives, content.renamed))
  }

  /** `advance` gets the size of each step; they add up to `bytesOf` the route. */
  async run(witness: Witness | null, advance: (bytes: number) => void): Promise<void> {
    const { content, history, route } = this
    let { offset, timeMs, upload } = route.snapshot!
    const parts = Array.from(
      { length: content.parts },
      (_, index) => `${history.shard}/${partName(upload, index)}`,
    )
    for await (const [, bytes] of readAhead(parts, name => history.store.get(name))) advance(this.push(bytes))
    this.push(encodeRequest(['SELECT', String(content.db)]))
    this.loader.witness = witness
    for await (const [piece, { index, log }] of readAhead(route.pieces, ({ segment }) =>
      history.read(segment),
    )) {
      for (const [markMs, markOffset] of index) {
        const end = Math.min(markOffset, piece.until)
        if (end <= offset) continue
        witness?.interval(timeMs, markMs)
        advance(this.push(log.subarray(offset - piece.segment.start, end - piece.segment.start)))
        offset = end
        timeMs = markMs
      }
    }
  }

  private push(bytes: Uint8Array): number {
    try {
      this.loader.push(withView(bytes), 0, bytes.length)
      return bytes.length
    } catch (error) {
      if (!(error instanceof AofError)) throw error
      throw new Mistake(
        sentence(`The backup${this.history.ofShard} cannot be loaded by this release: ${error.message}`),
      )
    }
  }
}
