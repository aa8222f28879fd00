/** Which of two sites has archived what the operator asks for (server/backup/terms.ts). */
import type { Term } from '../../server/backup/terms.ts'

export interface ChosenTerm extends Term {
  readonly isOver: boolean
  /** Whether every later term is known. A site without backups, or of release 0.5.0, logs none. */
  readonly isCertain: boolean
}

/**
 * The term with that moment, or with the last flush up to it.
 * @param epoch the present one
 */
export function termAt(
  all: readonly Term[],
  epoch: number,
  untilMs: number,
  isFlush: boolean,
): ChosenTerm | undefined {
  const terms = all.filter(each => each.epoch <= epoch).sort((a, b) => b.epoch - a.epoch)
  const term = isFlush
    ? (terms.find(({ flushMs }) => flushMs === untilMs) ??
      terms.find(({ flushMs, sinceMs }) => flushMs > 0 && sinceMs <= untilMs))
    : terms.find(({ sinceMs }) => sinceMs <= untilMs)
  if (term === undefined || terms[0]!.epoch < epoch) return undefined
  return { ...term, isOver: term.epoch < epoch, isCertain: term.epoch + terms.indexOf(term) === epoch }
}
