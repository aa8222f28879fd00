/** nodes.conf on disk: locked while the server runs, and replaced as a whole, by the system's threads. */
import { latin1, latin1Bytes } from '../../../shared/bytes/text.ts'
import { replaceFile } from '../../../shared/disk/atomic-file.ts'
import { directoryOf, orMissing } from '../../../shared/disk/attempt.ts'
import type { Done, FileError, Files, OpenFile } from '../../../shared/ports/files.ts'
import { runTask, type Task, waitFor } from '../../node/scheduler/task.ts'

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
    const replace = this.replace(latin1Bytes(text))
    runTask(
      (function* (): Task {
        done((yield* replace)?.message ?? null)
      })(),
    )
  }

  /** Not an `AtomicFile`, which blocks; nor a `GrowingFile`, whose buffers are too large for each change. */
  private *replace(bytes: Uint8Array): Task<FileError | null> {
    const { files, temporary, path } = this
    yield* call(done => files.remove(temporary, done))
    const [refusal, file] = yield* waitFor<[FileError | null, OpenFile]>(resume =>
      files.open(temporary, 'create', (...result) => resume(result)),
    )
    if (refusal !== null) return refusal
    const failure = (yield* writeAll(file, bytes)) ?? (yield* call(done => file.sync('all', done)))
    const closing = yield* call(done => file.close(done))
    return (
      failure ??
      closing ??
      (yield* call(done => files.rename(temporary, path, done))) ??
      (yield* call(done => files.syncDirectory(directoryOf(path), done)))
    )
  }
}

function call(begin: (done: Done) => void): Task<FileError | null> {
  return waitFor(begin)
}

function* writeAll(file: OpenFile, bytes: Uint8Array): Task<FileError | null> {
  for (let from = 0; from < bytes.length; ) {
    const [failure, written] = yield* waitFor<[FileError | null, number]>(resume =>
      file.write(bytes, from, bytes.length, (...result) => resume(result)),
    )
    if (failure !== null) return failure
    from += written
  }
  return null
}
