/** nodes.conf on disk: locked while the server runs, and replaced as a whole, by the system's threads. */
import { latin1 } from '../../../shared/bytes/text.ts'
import { orNull } from '../../../shared/disk/attempt.ts'
import { type BeyondRepair, TWIN } from '../../../shared/disk/checked-text.ts'
import type { Files } from '../../../shared/ports/files.ts'
import type { Server } from '../../engine/server.ts'
import { CheckedFile } from '../../persistence/files/checked-file.ts'

export class ClusterConfigFile {
  /** Absolute, because `dir` may change. */
  readonly path: string
  private readonly server: Server
  private readonly files: Files
  private readonly file: CheckedFile
  private text = ''

  constructor(server: Server, files: Files) {
    this.server = server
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
   * @throws FileError
   */
  read(): string | BeyondRepair {
    return this.file.read() ?? ''
  }

  /**
   * Whether that text of `read` may be what damage has left, although it may be an operator's too: it stops
   * within a line and has no twin, lacks its last line beside a twin, or only the state of a member is left.
   */
  isDoubtful(text: string): boolean {
    const { files, path } = this
    // A twin from an earlier save cannot show that the end is lost.
    if (files.existsNow(path + TWIN)) return text !== '' && !/^vars .*lastVoteEpoch \d/m.test(text)
    if (text.endsWith('\n')) return false
    if (text !== '') return this.file.hasData()
    return files.existsNow(this.server.store.path('quorum-state-file'))
  }

  /** What can be read of both copies. */
  remains(): string {
    return ['', TWIN].map(end => orNull(() => latin1(this.files.readNow(this.path + end)))).join('\n')
  }

  /** The next save sets both copies aside. */
  condemn(): void {
    for (const end of ['', TWIN])
      this.file.found(this.path + end, 'neither copy is sound', 'It is restored from the other nodes.')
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
