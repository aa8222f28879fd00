/** A file that is opened and read by the system's threads, while the server goes on. */
import { attempt } from '../../../shared/disk/attempt.ts'
import type { Files, OpenFile } from '../../../shared/ports/files.ts'
import type { ReadableFile } from '../../log/disk-backlog.ts'
import type { Turns } from '../../scheduler/turns.ts'

export class ReadingFile implements ReadableFile {
  private readonly turns: Turns
  /** Null if it could not be opened. */
  private file: OpenFile | null = null
  /** The calls that wait until it is open. */
  private waiting: (() => void)[] | null = []

  constructor(turns: Turns, files: Files, path: string) {
    this.turns = turns
    files.open(path, 'read', (error, file) => {
      const { waiting } = this
      this.file = error === null ? file : null
      this.waiting = null
      for (const call of waiting!) call()
    })
  }

  read(bytes: Uint8Array, position: number, done: (ok: boolean) => void): void {
    const { file, turns, waiting } = this
    const end = (ok: boolean): void => turns.outsideScript(() => done(ok))
    if (waiting !== null) waiting.push(() => this.read(bytes, position, done))
    else if (file === null) turns.soon(() => end(false))
    else file.read(bytes, position, (error, length) => end(error === null && length === bytes.length))
  }

  isRemoved(): boolean {
    const { file, waiting } = this
    return waiting === null && (file === null || attempt(() => file.infoNow().links > 0) !== true)
  }

  close(): void {
    if (this.waiting !== null) this.waiting.push(() => this.close())
    else this.file?.close()
  }
}
