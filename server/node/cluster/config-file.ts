/** nodes.conf on disk: locked while the server runs, and replaced as a whole, by the system's threads. */
import type { Files } from '../../../shared/ports/files.ts'
import type { Server } from '../../engine/server.ts'
import { CheckedFile } from '../../persistence/files/checked-file.ts'

export class ClusterConfigFile {
  /** Absolute, because `dir` may change. */
  readonly path: string
  private readonly files: Files
  private readonly file: CheckedFile
  private text = ''

  constructor(server: Server, files: Files) {
    this.files = files
    this.path = files.resolve(server.store.path('cluster-config-file'))
    this.file = new CheckedFile(server, files, {
      path: () => this.path,
      // One more variable in the last line.
      around: () => [`${this.text.slice(0, -1)} checksum `],
    })
  }

  /** @throws FileError */
  lock(): ReturnType<Files['lockNow']> {
    return this.files.lockNow(`${this.path}.lock`, 'cluster')
  }

  /**
   * '' if there is no such file.
   * @throws FileError, BeyondRepair
   */
  read(): string {
    return this.file.read() ?? ''
  }

  /** Returns null, or the system's reason. */
  saveNow(text: string): string | null {
    this.text = text
    return this.file.saveNow()
  }

  save(text: string, done: (failure: string | null) => void): void {
    this.text = text
    this.file.save(done)
  }
}
