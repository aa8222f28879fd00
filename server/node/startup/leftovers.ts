/**
 * Removes what a killed process had not finished, which may be as large as the data. Only files whose names
 * prove them to be this server's are removed: others may share the directory.
 */
import { failureOf, orNull } from '../../../shared/disk/attempt.ts'
import type { Files } from '../../../shared/ports/files.ts'
import type { Server } from '../../engine/server.ts'
import type { Manifest } from '../../persistence/aof/manifest.ts'
import type { AofDirectory } from '../../persistence/aof/manifest-file.ts'
import { partsAmong, unnamed } from '../../persistence/aof/part-names.ts'
import { temporaryEnding } from '../../persistence/rdb-saver.ts'

/** The server must have its ports. */
export function removeKilledSaves(server: Server, files: Files): void {
  const ending = temporaryEnding(server)
  const names = orNull(() => files.listNow('.')) ?? []
  remove(
    server,
    files,
    names.filter(name => name.replace(/^temp-(bg-)?\d+/, '*') === `*${ending}`),
  )
}

/** The server must have claimed the directory, which has these names. */
export function removeKilledRewrites(
  server: Server,
  files: Files,
  directory: AofDirectory,
  names: readonly string[],
  manifest: Manifest | null,
): void {
  const temporaries = (['base', 'sync', 'manifest'] as const).map(of => directory.temporaryName(of))
  const left = names.filter(name => temporaries.includes(name))
  // Without a manifest, any part may be the only copy of some data.
  if (manifest !== null) {
    const notices = names.filter(name => directory.announcedBy(name) !== null)
    const named = { base: manifest.baseSeq, incr: manifest.incrementalSeq }
    for (const { name, seq, type } of unnamed(partsAmong(names, directory.stem), manifest)) {
      // An incremental file and its notice are created side by side.
      const isEmpty = type === 'incr' && orNull(() => files.infoNow(directory.file(name)))?.size === 0
      const isAnnounced = notices.some(notice => directory.announcedBy(notice)![type] === seq)
      if (seq > named[type] && (isAnnounced || isEmpty)) left.push(name)
    }
    for (const notice of notices) left.push(notice)
  }
  remove(
    server,
    files,
    left.map(name => directory.file(name)),
  )
}

function remove({ logger }: Server, files: Files, paths: readonly string[]): void {
  for (const path of paths) {
    const failure = failureOf(() => files.removeNow(path))
    if (failure === null) logger.notice(`Removed ${path}, which an earlier process had not finished`)
    else logger.warning(`Can't remove ${path}, which an earlier process had not finished: ${failure}`)
  }
}
