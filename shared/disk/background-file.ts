/** The steps of `AtomicFile` for a thread that must not wait for the disk. One call at a time. */
import type { Done, FileError, Files, OpenFile } from '../ports/files.ts'
import type { Replacement } from './atomic-file.ts'
import { directoryOf } from './attempt.ts'

export type Step = (done: Done) => void

/** Ends at the first error; and early, without one, once `goesOn` returns false. */
export function inOrder(steps: readonly Step[], done: Done, goesOn: () => boolean = () => true): void {
  let at = 0
  const next: Done = error => {
    const step = error === null && goesOn() ? steps[at++] : undefined
    if (step === undefined) done(error)
    else step(next)
  }
  next(null)
}

export function writeAll(file: OpenFile, bytes: Uint8Array, done: Done, from = 0): void {
  file.write(bytes, from, bytes.length, (error, n) => {
    if (error === null && from + n < bytes.length) writeAll(file, bytes, done, from + n)
    else done(error)
  })
}

export class BackgroundFile {
  /** The temporary file, while it is open. */
  file: OpenFile | null = null
  private isSynced = false
  private readonly files: Files
  private readonly place: Replacement

  constructor(files: Files, place: Replacement) {
    this.files = files
    this.place = place
  }

  open(done: Done): void {
    const { files } = this
    const { temporary, permissions } = this.place
    const opened = (error: FileError | null, file: OpenFile): void => {
      if (error === null) this.file = file
      done(error)
    }
    files.remove(temporary, error =>
      error ? done(error) : files.open(temporary, 'create', opened, permissions),
    )
  }

  write(bytes: Uint8Array, done: Done): void {
    this.isSynced = false
    writeAll(this.file!, bytes, done)
  }

  /** The first step of `commit`, which may be taken ahead. */
  sync(done: Done): void {
    if (this.isSynced) return done(null)
    this.file!.sync('all', error => {
      this.isSynced = error === null
      done(error)
    })
  }

  /** Ends early, without an error, once `goesOn` returns false. */
  commit(done: Done, goesOn: () => boolean = () => true): void {
    const { files } = this
    const { temporary, name } = this.place
    const steps: Step[] = [
      then => this.sync(then),
      then => this.close(then),
      then => files.rename(temporary, name, then),
      then => files.syncDirectory(directoryOf(name), then),
    ]
    inOrder(steps, done, goesOn)
  }

  close(done: Done): void {
    const { file } = this
    this.file = null
    if (file === null) done(null)
    else file.close(done)
  }
}

export interface ReplaceOptions {
  /** The permissions of a file that does not exist yet. */
  readonly bits?: number
  /** See `BackgroundFile.commit`. */
  goesOn?(): boolean
}

/** `replaceFile` in the background. */
export function replaceFileLater(
  files: Files,
  temporary: string,
  name: string,
  bytes: Uint8Array,
  done: Done,
  { bits, goesOn = () => true }: ReplaceOptions = {},
): void {
  const draft = new BackgroundFile(files, { temporary, name, permissions: { like: name, bits } })
  const end: Done = error => {
    if (error === null && goesOn()) done(null)
    else draft.close(() => files.remove(temporary, () => done(error)))
  }
  const commit: Done = error => (error === null ? draft.commit(end, goesOn) : end(error))
  draft.open(error => (error === null ? draft.write(bytes, commit) : end(error)))
}
