/** nodes.conf on disk: locked while the server runs, and replaced as a whole, by the system's threads. */
import { latin1, latin1Bytes } from '../../../shared/bytes/text.ts'
import { replaceFile } from '../../../shared/disk/atomic-file.ts'
import { orMissing } from '../../../shared/disk/attempt.ts'
import { replaceFileLater } from '../../../shared/disk/background-file.ts'
import type { Files } from '../../../shared/ports/files.ts'

export class ClusterConfigFile {
  /** Absolute, because `dir` may change. */
  readonly path: string
  private readonly temporary: string
  private readonly files: Files

  constructor(files: Files, name: string) {
    this.files = files
    this.path = files.resolve(name)
    this.temporary = `${this.path}.tmp`
  }

  /** @throws FileError */
  lock(): ReturnType<Files['lockNow']> {
    return this.files.lockNow(`${this.path}.lock`, 'cluster')
  }

  /**
   * '' if there is no such file.
   * @throws FileError
   */
  read(): string {
    return orMissing(() => latin1(this.files.readNow(this.path)), '')
  }

  /** Returns null, or the system's reason. */
  saveNow(text: string): string | null {
    return replaceFile(this.files, this.temporary, this.path, latin1Bytes(text))
  }

  /** One at a time. */
  save(text: string, done: (failure: string | null) => void): void {
    replaceFileLater(this.files, this.temporary, this.path, latin1Bytes(text), error =>
      done(error?.message ?? null),
    )
  }
}
