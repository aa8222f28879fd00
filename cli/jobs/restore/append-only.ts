/** Turns an append only file into RDB, by running it in a server of our own. The files are only read. */

import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { Entry } from '../../../server/engine/metadata/format.ts'
import { SummedDirectory } from '../../../server/io/summed-directory.ts'
import { AofError } from '../../../server/persistence/aof/aof-error.ts'
import { AofLoader } from '../../../server/persistence/aof/aof-loader.ts'
import { ManifestError, parseManifest, partsOf } from '../../../server/persistence/aof/manifest.ts'
import { PartCheck } from '../../../server/persistence/aof/part-check.ts'
import type { RdbSink } from '../../../server/rdb/write/rdb-writer.ts'
import { withView } from '../../../shared/bytes/view.ts'
import { attempt } from '../../../shared/disk/attempt.ts'
import { FileError } from '../../../shared/ports/files.ts'
import { orCannot, sentence } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { explainLackOfRoom } from '../../core/files/arena-size.ts'
import { OpenFile } from '../../core/files/rdb-file.ts'
import { LATEST, timeText } from '../../core/flags/times.ts'
import { warn } from '../../core/output/output.ts'
import { withProgress } from '../../core/output/progress.ts'
import { beginRdb, scratchEngine, writeFunctions, writeKeys } from '../backups/scratch-server.ts'
import type { RestoreFlags } from './flags.ts'

/** The file does not say how many its server had. */
const DATABASES = 1024

function filesOf(path: string, summed: SummedDirectory): string[] {
  if (!path.endsWith('.manifest')) return [path]
  try {
    const manifest = parseManifest(orCannot(`read ${path}`, () => readFileSync(path, 'latin1')))
    const omission = summed.omissionIn(manifest)
    if (omission !== null) throw new ManifestError(omission, 0, null)
    return partsOf(manifest).map(({ name }) => join(dirname(path), name))
  } catch (error) {
    throw error instanceof ManifestError
      ? new Mistake(sentence(`${path} is damaged: ${error.message}`))
      : error
  }
}

/** `path` is a manifest, or a single file. Returns the metadata. */
export async function writeAppendOnly(
  path: string,
  sink: RdbSink,
  untilMs: number,
  flags: RestoreFlags,
): Promise<Entry[]> {
  const { skipUnsupported, rdbVersionCheck = 'strict', quiet = false } = flags
  using opened = new DisposableStack()
  const summed = attempt(() => new SummedDirectory(path))
  if (summed instanceof FileError) throw new Mistake(sentence(summed.message))
  const files = filesOf(path, summed)
    .map(part => opened.use(new OpenFile(part)))
    .filter(file => file.size > 0 || summed.of(file.path).some(({ size }) => size > 0))
  const engine = scratchEngine({
    databases: String(DATABASES),
    'skip-unsupported-keys': skipUnsupported ? 'yes' : 'no',
    'rdb-version-check': rdbVersionCheck,
  })
  const loaders: AofLoader[] = []
  let done = 0
  await withProgress(
    { label: 'Loading', total: files.reduce((sum, { size }) => sum + size, 0), quiet },
    async advance => {
      for (const file of files) {
        // A timestamp stands for a whole second, of which nothing may come after the time.
        const loader = new AofLoader(
          engine,
          Math.floor(untilMs / 1000) - 1,
          null,
          new PartCheck(summed.of(file.path)),
        )
        loaders.push(loader)
        load(file, loader, file === files.at(-1), bytes => advance((done += bytes)))
        if (loader.done) break
      }
    },
  )
  if (untilMs !== LATEST) expectTime(path, loaders, untilMs)
  if (loaders.some(({ hasSkipped }) => hasSkipped)) warn('Leaving out the keys of types that Holdfast lacks.')
  const writer = beginRdb(sink, engine.server)
  writeFunctions(engine.server, writer)
  writeKeys(engine.server, writer, () => true)
  writer.eof()
  return engine.server.metadata.all()
}

function load(file: OpenFile, loader: AofLoader, isLast: boolean, advance: (bytes: number) => void): void {
  try {
    for (const piece of file.pieces()) {
      loader.push(withView(piece), 0, piece.length)
      advance(piece.length)
    }
    const { shortfall, torn } = loader.finish()
    if (shortfall !== null && !isLast) throw new Mistake(`${file.path} is damaged: ${shortfall}.`)
    if (shortfall !== null) warn(`${file.path} has lost its last writes: ${shortfall}.`)
    if (loader.done || !torn) return
    if (!isLast || loader.valid === 0) throw new Mistake(`${file.path} is damaged: it ends inside a command.`)
    warn(`${file.path} ends inside a command or a transaction, which is left out.`)
  } catch (error) {
    if (!(error instanceof AofError)) throw error
    explainLackOfRoom(error)
    throw new Mistake(`${file.path} cannot be loaded: ${error.message}, at byte offset ${error.offset}.`)
  }
}

function expectTime(path: string, loaders: readonly AofLoader[], untilMs: number): void {
  const first = loaders.find(({ firstTimestamp }) => firstTimestamp > 0)
  if (first === undefined)
    throw new Mistake(`${path} has no timestamps, because aof-timestamp-enabled was off.`)
  const created = Number(loaders[0]!.image?.auxiliary.get('ctime') ?? first.firstTimestamp)
  const beginMs = 1000 * (1 + (loaders.some(({ hasUndated }) => hasUndated) ? first.firstTimestamp : created))
  if (untilMs < beginMs)
    throw new Mistake(
      `${timeText(untilMs)} is outside the history of ${path}, which begins at ${timeText(beginMs)}.`,
    )
}
