/** Which of two sites has archived what the operator asks for (server/backup/terms.ts). */
import type { Term } from '../../../server/backup/terms.ts'
import type { Info } from '../../core/connect/info.ts'
import type { Session } from '../../core/connect/session.ts'
import { LATEST } from '../../core/flags/times.ts'
import type { ShardHistory } from './shard-history.ts'

/** What a primary knows of the turns of both sites. */
export interface SiteTerms {
  readonly id: string
  /** The present one. */
  readonly epoch: number
  readonly terms: readonly Term[]
}

export async function askTerms(session: Session, info: Info): Promise<SiteTerms> {
  // Releases up to 0.5.0 have none, and not every user may ask.
  const terms = await session.request(['REPLCONF', 'RESTORE-TERMS', ''])
  return {
    id: info.deploymentId ?? '',
    epoch: info.site?.epoch ?? 0,
    terms: typeof terms === 'string' ? JSON.parse(terms) : [],
  }
}

/** Whether another site was active after the last turn of that history. One without backups logs none. */
export function isSucceeded({ folders }: ShardHistory, { id, epoch, terms }: SiteTerms): boolean {
  const [last] = terms.filter(({ folder }) => folders.includes(folder)).sort((a, b) => b.epoch - a.epoch)
  if (last === undefined) return false
  return [...terms, { site: id, epoch }].some(each => each.epoch > last.epoch && each.site !== last.site)
}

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

/** What one history has of a time in which its site was active. */
export interface Turn {
  readonly history: ShardHistory
  readonly sinceMs: number
  /** The history has nothing of another turn up to this time. */
  readonly untilMs: number
}

/** The turns from a moment of `history` up to now. Null stands for what is unknown, or cannot be read. */
export async function* turnsSince(
  { terms: all, epoch }: SiteTerms,
  open: (term: Term) => Promise<ShardHistory | undefined>,
  history: ShardHistory,
  timeMs: number,
): AsyncGenerator<Turn | null> {
  const terms = all.filter(each => each.epoch <= epoch).sort((a, b) => a.epoch - b.epoch)
  const first = terms.findLastIndex(each => history.folders.includes(each.folder) && each.sinceMs <= timeMs)
  if (first < 0) return yield* [{ history, sinceMs: timeMs, untilMs: LATEST }, null]
  if (terms[first]!.epoch + terms.length - 1 - first !== epoch) yield null
  for (const [at, term] of terms.entries().drop(first)) {
    const its = history.folders.includes(term.folder) ? history : await open(term)
    const next = terms.slice(at + 1).find(({ folder }) => folder === term.folder)
    const [sinceMs, untilMs] = [at === first ? timeMs : term.sinceMs, next ? next.sinceMs - 1 : LATEST]
    yield its === undefined ? null : { history: its, sinceMs, untilMs }
    // A site that was lost has not archived its last writes.
    if (term.epoch < epoch && !its?.hasLeftWithin(sinceMs, untilMs)) yield null
  }
}
