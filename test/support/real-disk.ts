/** The disks of a node on the real file system, without the node. */
import { systemThreads } from '../../server/io/threads/system-threads.ts'
import { AppendFiles } from '../../server/persistence/files/append-files.ts'
import { FileDisk } from '../../server/persistence/files/file-disk.ts'
import type { Turns } from '../../server/scheduler/turns.ts'
import { SystemFiles } from '../../shared/io/disk/files.ts'

const turns = { begin() {} } as Turns

export function realDisk(syncsEarly: boolean): FileDisk {
  return new FileDisk(turns, new SystemFiles(), systemThreads, () => syncsEarly)
}

export function realAppendFiles(warn: (text: string) => void): AppendFiles {
  return new AppendFiles(turns, new SystemFiles(), process.pid, warn)
}

/** Resolves when each file so far has its final name, or is removed. */
export function idle(disk: FileDisk): Promise<void> {
  return new Promise(resolve => disk.whenIdle(resolve))
}
