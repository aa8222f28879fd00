/** Turns what the operator has asked for into a point of each shard. */
import { QUIET_MS, type StoredFlush } from '../../../server/backup/layout.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { LATEST, timeText } from '../../core/flags/times.ts'
import type { Point, ShardHistory } from './shard-history.ts'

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
  const other = history.isOfSite
    ? ' If the other site was active, name its backups with --from or --history.'
    : ''
  return new Mistake(`${timeText(askedMs)} is outside the history${history.ofShard}; ${before}.${other}`)
}

/** Without the shards of a cluster that had been wiped by then, however lately. */
export function inOrder(points: readonly (Point | null)[]): Point[] {
  const found = points.filter(point => point !== null)
  const isSuperseded = ({ history: { beganMs } }: Point): boolean =>
    beganMs > 0 && found.some(({ history, timeMs }) => beganMs < history.beganMs && history.beganMs <= timeMs)
  return found
    .filter(point => !isSuperseded(point))
    .sort((a, b) => +b.isCurrent - +a.isCurrent || b.timeMs - a.timeMs)
}

/** The time at which a restore began on one shard stands for its beginning on each, whatever their clocks. */
async function pointsAt(histories: readonly ShardHistory[], timeMs: number): Promise<Point[]> {
  const restores = await Promise.all(histories.map(history => history.restores()))
  const id = restores.flat().find(each => each.timeMs === timeMs)?.id
  const begun = restores.map(all => all.find(each => each.id === id)?.timeMs)
  const times = begun.includes(timeMs) ? begun : []
  return inOrder(await Promise.all(histories.map((history, at) => history.pointAt(times[at] ?? timeMs))))
}

/**
 * @param untilMs with `LATEST`, what has come later is passed over
 * @throws Mistake
 */
export async function momentAt(
  histories: readonly ShardHistory[],
  askedMs: number,
  untilMs = askedMs,
): Promise<Moment> {
  const found = await pointsAt(histories, untilMs)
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
