/**
 * A small file that follows some state in memory. It is replaced by the system's threads, one save at a time;
 * all requests that come during a save share the next one.
 */
import type { Done, Files } from '../ports/files.ts'
import { replaceFile } from './atomic-file.ts'
import { attempt } from './attempt.ts'
import { replaceFileLater } from './background-file.ts'

/** `failure`: null, or the system's reason. */
type Saved = (failure: string | null) => void

export interface Draft {
  readonly path: string
  readonly temporary: string
  readonly bytes: Uint8Array
  /** Called when the file has these bytes. */
  readonly replaced?: () => void
}

export class SavedFile {
  /** Another file, whose saves must have ended before this one is replaced. */
  follows: SavedFile | null = null
  protected readonly files: Files
  private readonly draft: () => Draft
  private running: { readonly temporary: string; readonly waiting: Saved[]; isWanted: boolean } | null = null
  private waiting: Saved[] = []

  constructor(files: Files, draft: () => Draft) {
    this.files = files
    this.draft = draft
  }

  get isSaving(): boolean {
    return this.running !== null
  }

  /** Calls `done` later, outside a turn. */
  save(done: Saved): void {
    this.waiting.push(done)
    if (this.running === null) this.begin()
  }

  /** Blocks; returns null, or the system's reason. A save that is under way begins again afterwards. */
  saveNow({ path, temporary, bytes, replaced }: Draft = this.draft()): string | null {
    if (this.follows?.isSaving) this.follows.saveNow()
    this.waiting.unshift(...(this.running?.waiting.splice(0) ?? []))
    this.cancel()
    const failure = this.replaceNow({
      path,
      temporary: this.isSaving ? `${temporary}.now` : temporary,
      bytes,
    })
    if (failure === null) replaced?.()
    return failure
  }

  /**
   * The running save does not replace the file after this, whatever it reports. A thread may be about to
   * rename the temporary file, so that is removed.
   */
  cancel(): void {
    const { running } = this
    if (running === null) return
    running.isWanted = false
    attempt(() => this.files.removeNow(running.temporary))
  }

  protected replaceNow({ path, temporary, bytes }: Draft): string | null {
    return replaceFile(this.files, temporary, path, bytes)
  }

  protected replace({ path, temporary, bytes }: Draft, done: Done, goesOn: () => boolean): void {
    replaceFileLater(this.files, temporary, path, bytes, done, { goesOn })
  }

  private begin(): void {
    const { path, temporary, bytes, replaced } = this.draft()
    const running = { temporary, waiting: this.waiting, isWanted: true }
    const end = (error: Error | null): void => {
      this.running = null
      if (error === null && running.isWanted) replaced?.()
      if (this.waiting.length > 0) this.begin()
      for (const done of running.waiting) done(error?.message ?? null)
    }
    const goesOn = (): boolean => running.isWanted
    const replace = (): void => this.replace({ path, temporary, bytes }, end, goesOn)
    this.running = running
    this.waiting = []
    if (this.follows?.isSaving) this.follows.save(replace)
    else replace()
  }
}
