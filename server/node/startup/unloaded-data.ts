/**
 * `appendonly` decides whether a server starts from its append only file or from `dbfilename`; the other one
 * is ignored. If the ignored one is newer, an operator may have restored a backup there, or switched
 * `appendonly` on at run time and not in the configuration: this logs a warning, before the next save or
 * rewrite replaces it.
 */

import { latin1 } from '../../../shared/bytes/text.ts'
import { orNull } from '../../../shared/disk/attempt.ts'
import type { Files } from '../../../shared/ports/files.ts'
import type { Server } from '../../engine/server.ts'
import type { AofFiles } from '../../persistence/aof/aof-files.ts'
import { parseManifest } from '../../persistence/aof/manifest.ts'
import { partsAmong } from '../../persistence/aof/part-names.ts'

/** Time of the last write to any of these files that is not empty, ms since 1970; 0 for none. */
function newest(disk: Files, paths: readonly string[]): number {
  const times = paths.map(path => {
    // A file that is missing or not accessible is reported by the code that loads it.
    const info = orNull(() => disk.infoNow(path))
    return info?.isFile && info.size > 0 ? info.modifiedMs : 0
  })
  return Math.max(0, ...times)
}

/**
 * Whether the server that saved `dbfilename` has noted that the append only file is older, and no other
 * server has written to it since.
 */
function isOutdated({ directory }: AofFiles, disk: Files): boolean {
  const copy = directory.file(directory.outdatedName)
  try {
    const manifest = latin1(disk.readNow(directory.file(directory.manifestName)))
    if (manifest !== latin1(disk.readNow(copy))) return false
    const { incremental } = parseManifest(manifest)
    return (
      newest(
        disk,
        incremental.map(({ name }) => directory.file(name)),
      ) <= newest(disk, [copy])
    )
  } catch {
    return false
  }
}

/** Logs which files are newer than those about to be loaded; an append only file is not removed then. */
export function tellOfUnloaded({ store, logger }: Server, files: AofFiles, disk: Files): void {
  const directory = store.path('appenddirname')
  const dump = store.path('dbfilename')
  const parts = partsAmong(orNull(() => disk.listNow(directory)) ?? [], store.path('appendfilename'))
  const appended = newest(
    disk,
    parts.map(({ name }) => `${directory}/${name}`),
  )
  const saved = newest(disk, [dump])
  if (store.bool('appendonly')) {
    files.isOutdated = saved > 0 && isOutdated(files, disk)
    if (files.isOutdated) {
      logger.warning(
        `The append only file in ${directory} was switched off before ${dump} was saved, so it is older: ` +
          `the server starts from ${dump}`,
      )
      return
    }
    if (appended === 0 || saved <= appended) return
    logger.notice(
      `${dump} is newer than the append only file in ${directory}, and is not loaded, for appendonly is ` +
        `yes. To start from ${dump}, move ${directory} away`,
    )
  } else if (appended > saved) {
    files.leftOut()
    logger.warning(
      `The append only file in ${directory} is newer than what is loaded, and is ignored, for appendonly ` +
        'is no. To start from it, set appendonly to yes in the configuration',
    )
  }
}
