/** Turns what the operator has asked for into a point of each shard. */
import { QUIET_MS, type StoredFlush } from '../../server/backup/layout.ts'
import { Mistake } from '../mistake.ts'
import type { Point, ShardHistory } from './shard-history.ts'
import { LATEST, timeText } from './times.ts'

/** A cluster is flushed shard by shard. Flushes of different shards that are this close count as one. */
const ROUND_MS = 60_000

export interface Moment {
  /** `LATEST` if each shard is to go as far as it can. */
  readonly askedMs: number
  /** The current ones first, and then the latest first. Shards that had ended by then are among them. */
  readonly points: readonly Point[]
  readonly flush: StoredFlush | null
}

export function flushText({ db }: StoredFlush): string {
  return db < 0 ? 'FLUSHALL' : `FLUSHDB of database ${db}`
}

export function outsideHistory(askedMs: number, { history, timeMs }: Point): Mistake {
  const before = `the last moment before it is ${timeText(timeMs)}`
  return new Mistake(`${timeText(askedMs)} is outside the history${history.ofShard}; ${before}.`)
}

function inOrder(points: readonly (Point | null)[]): Point[] {
  return points
    .filter(point => point !== null)
    .sort((a, b) => +b.isCurrent - +a.isCurrent || b.timeMs - a.timeMs)
}

/** @throws Mistake */
export async function momentAt(histories: readonly ShardHistory[], askedMs: number): Promise<Moment> {
  const found = inOrder(await Promise.all(histories.map(history => history.pointAt(askedMs))))
  if (found.length === 0) {
    const firstMs = Math.min(...histories.map(({ snapshots }) => snapshots[0]!.timeMs))
    if (askedMs >= firstMs)
      throw new Mistake(`The log that follows the snapshot of ${timeText(firstMs)} is missing.`)
    throw new Mistake(`${timeText(askedMs)} is outside the history, which begins at ${timeText(firstMs)}.`)
  }
  const lastMs = askedMs === LATEST ? Math.max(...found.map(({ timeMs }) => timeMs)) : askedMs
  const judged = (point: Point): Point =>
    askedMs === LATEST || point.damage !== null
      ? { ...point, isCurrent: lastMs - point.timeMs <= QUIET_MS }
      : point
  const points = inOrder(found.map(judged))
  if (!points[0]!.isCurrent) throw points[0]!.damage ?? outsideHistory(askedMs, points[0]!)
  return { askedMs, points, flush: null }
}

/**
 * Of flushes with the latest first. Where a shard occurs again, two rounds are close to each other, and the
 * longest pause divides them.
 */
function lastRound<Shard>(flushes: readonly [Shard, StoredFlush][]): [Shard, StoredFlush][] {
  const pauses: number[] = []
  for (const [at, [shard, { timeMs }]] of flushes.entries()) {
    pauses.push(at === 0 ? -1 : flushes[at - 1]![1].timeMs - timeMs)
    const isAgain = flushes.slice(0, at).some(([other]) => other === shard)
    if (isAgain || pauses[at]! > ROUND_MS) return flushes.slice(0, pauses.lastIndexOf(Math.max(...pauses)))
  }
  return [...flushes]
}

/**
 * Just before the last flush up to a time, of one database or of any.
 * @throws Mistake
 */
export async function momentBeforeFlush(
  histories: readonly ShardHistory[],
  untilMs: number,
  db?: number,
): Promise<Moment> {
  const all: [ShardHistory, StoredFlush][] = []
  for (const history of histories)
    for (const flush of await history.flushes())
      if (flush.timeMs <= untilMs && (flush.db < 0 || flush.db === (db ?? flush.db)))
        all.push([history, flush])
  const round = new Map(lastRound(all.sort(([, a], [, b]) => a.timeMs - b.timeMs).reverse()))
  const first = [...round.values()].at(-1)
  if (first === undefined) {
    const until = untilMs === LATEST ? '' : ` up to ${timeText(untilMs)}`
    throw new Mistake(`The history has no FLUSHALL or FLUSHDB that deleted keys${until}.`)
  }
  const askedMs = first.timeMs
  const pointOf = (history: ShardHistory): Promise<Point | null> =>
    round.has(history) ? history.pointBefore(round.get(history)!) : history.pointAt(askedMs)
  return { askedMs, points: inOrder(await Promise.all(histories.map(pointOf))), flush: first }
}
