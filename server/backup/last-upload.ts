/** At a shutdown, the archiver uploads the log up to the last mark, unless that fails or takes too long. */
import type { Task } from '../scheduler/task.ts'
import type { Archiver, ArchiverParts } from './archiver.ts'

/** How long it waits for that mark to be committed, and then to be stored. */
const COMMIT_WAIT_MS = 300
const UPLOAD_WAIT_MS = 2000

/** @param isRelieved whether the server has stopped that archiver meanwhile */
export function* uploadLast(
  { engine, held, turns }: ArchiverParts,
  archiver: Archiver,
  isRelieved: () => boolean,
): Task {
  const safeUntil = (): number => held.safeUntil(engine.server.confirmation.commit.offset)
  const { offset } = held.last!
  yield* turns.until(() => safeUntil() >= offset, turns.nowMs() + COMMIT_WAIT_MS)
  const end = safeUntil()
  archiver.isHurried = true
  archiver.tick()
  const isOver = (): boolean => isRelieved() || archiver.uploaded >= end || archiver.problem !== ''
  yield* turns.until(isOver, turns.nowMs() + UPLOAD_WAIT_MS)
}
