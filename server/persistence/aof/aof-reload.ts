/**
 * Loads the append only file while the server runs (DEBUG LOADAOF): the parts on disk as far as the writer
 * has written them, then what is logged but not written yet. If the file is off, or waits for its first
 * rewrite, the existing files are loaded. No client is served meanwhile.
 */

import type { Engine } from '../../engine/engine.ts'
import type { Disk } from '../disk.ts'
import { reportAof } from '../load-report.ts'
import { emptyData } from '../replace-data.ts'
import { AofError } from './aof-error.ts'
import type { AofFiles } from './aof-files.ts'
import { AofLoader } from './aof-loader.ts'
import type { AofWriter } from './aof-writer.ts'
import { partsOf } from './manifest.ts'

/** A part of the file, and how many of its bytes are valid. */
interface WrittenPart {
  readonly name: string
  readonly size: number
}

/** The current extent of the append only file. */
export interface AofPosition {
  /** In order; all bytes of all but the last file are valid. */
  readonly parts: readonly WrittenPart[]
  /** Nothing from this log offset on has been written. */
  readonly written: number
}

/**
 * The extent of `files`, or why they cannot be loaded. `writer`: writes the last file; null when it is
 * closed.
 */
export function positionOf(files: AofFiles, writer: AofWriter | null, logEnd: number): AofPosition | string {
  const manifest = writer === null ? files.onDisk() : files.manifest
  if (typeof manifest === 'string') return manifest
  const all = partsOf(manifest)
  if (all.length === 0) return 'there is none'
  const parts = all.map((part, i) => {
    const size = i === all.length - 1 ? writer?.size : undefined
    return { name: files.directory.file(part.name), size: size ?? Number.POSITIVE_INFINITY }
  })
  return { parts, written: writer?.written ?? logEnd }
}

/** Returns null, or why it failed, which has been logged. */
export function reloadAof(engine: Engine, disk: Disk, { parts, written }: AofPosition): string | null {
  const { clients, replicationLog, logger } = engine.server
  const { current } = clients
  engine.server.setLoading(true)
  emptyData(engine.server)
  let loader: AofLoader | null = null
  let name = ''
  try {
    for (const part of parts) {
      name = part.name
      loader = new AofLoader(engine)
      const failure = read(disk, part, loader)
      if (failure !== null) return failure
      if (part !== parts.at(-1)) finish(loader)
    }
    loader ??= new AofLoader(engine)
    for (let at = written; at < replicationLog.end;) {
      const bytes = replicationLog.read(at, replicationLog.end - at)
      loader.push(bytes, 0, bytes.length)
      at += bytes.length
    }
    finish(loader)
    return null
  } catch (error) {
    if (!(error instanceof AofError)) throw error
    loader?.discard()
    reportAof(logger, name, error)
    return error.message
  } finally {
    clients.current = current
    engine.server.setLoading(false)
  }
}

function read(disk: Disk, { name, size }: WrittenPart, loader: AofLoader): string | null {
  let left = size
  return disk.readNow(name, (bytes, length) => {
    const n = Math.min(left, length)
    loader.push(bytes, 0, n)
    left -= n
  })
}

function finish(loader: AofLoader): void {
  const { torn, valid } = loader.finish(true)
  if (torn) throw new AofError('it ends inside a command', valid, name => `Unexpected end of file in ${name}`)
  loader.image?.takeLibraries()
}
