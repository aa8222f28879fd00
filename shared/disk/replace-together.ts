/**
 * Replaces several small files of one directory in the background, with the steps of `AtomicFile`. They are
 * synced side by side, so that takes about as long as one file. They are written and renamed in their order.
 */
import type { Done, FileError, Files, OpenFile } from '../ports/files.ts'
import type { Replacement } from './atomic-file.ts'
import { directoryOf } from './attempt.ts'
import { BackgroundFile, inOrder, type Step } from './background-file.ts'

export interface Part extends Replacement {
  /** `previous` is the new file of the part before, which has all its bytes. */
  bytes(previous: OpenFile | null): Uint8Array
  /** Takes the place of the rename, which it gets. */
  publish?(rename: Step, done: Done): void
}

/** See `inOrder` for `goesOn`. */
export function replaceTogether(
  files: Files,
  parts: readonly Part[],
  done: Done,
  goesOn: () => boolean = () => true,
): void {
  const drafts = parts.map(part => new BackgroundFile(files, part))
  const close = sideBySide(drafts, (draft, then) => draft.close(then))
  const remove = sideBySide(parts, ({ temporary }, then) => files.remove(temporary, then))
  const write = (part: Part, at: number): Step => {
    return then => drafts[at]!.write(part.bytes(drafts[at - 1]?.file ?? null), then)
  }
  const publish = ({ temporary, name, publish }: Part): Step => {
    const rename: Step = then => files.rename(temporary, name, then)
    return publish === undefined ? rename : then => publish(rename, then)
  }
  const steps: Step[] = [
    sideBySide(drafts, (draft, then) => draft.open(then)),
    ...parts.map(write),
    sideBySide(drafts, (draft, then) => draft.sync(then)),
    close,
    ...parts.map(publish),
    then => files.syncDirectory(directoryOf(parts[0]!.name), then),
  ]
  const end: Done = error =>
    error === null && goesOn() ? done(null) : close(() => remove(() => done(error)))
  inOrder(steps, end, goesOn)
}

/** The step ends when all have ended, with the first error. */
function sideBySide<T>(items: readonly T[], begin: (item: T, done: Done) => void): Step {
  return done => {
    let left = items.length
    let failure: FileError | null = null
    for (const item of items) {
      begin(item, error => {
        failure ??= error
        if (--left === 0) done(failure)
      })
    }
  }
}
