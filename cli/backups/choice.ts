/** The moment that the flags name. */
import { Mistake } from '../mistake.ts'
import { warn } from '../tools/output.ts'
import type { MomentFlags } from './flags.ts'
import { flushText, type Moment, momentAt, momentBeforeFlush } from './moment.ts'
import { prefer, type Source } from './source.ts'
import { LATEST, readTime, timeText } from './times.ts'

const AHEAD_MAX_MS = 60_000
/** The points of shards that take writes are closer than this. */
const SPREAD_MS = 2000

export async function chooseMoment(source: Source, flags: MomentFlags): Promise<Moment> {
  const { histories, lag } = source
  const askedMs = readTime(flags.at ?? 'latest')
  for (const timeline of flags.timeline?.split(',') ?? [])
    if (!(await prefer(histories, timeline, askedMs)))
      throw new Mistake(`There is no timeline ${timeline} at that time.`)
  const moment = await (flags.beforeFlush
    ? chooseFlush(source, flags, askedMs)
    : momentAt(histories, askedMs))
  const { timeMs } = moment.points[0]!
  if (askedMs === LATEST && timeMs > Date.now() + AHEAD_MAX_MS)
    throw new Mistake(
      `The history goes up to ${timeText(timeMs)}, so a clock was wrong; name a time with --at.`,
    )
  if (lag !== null) warn(lag)
  return moment
}

/** If the last flush is not in the store, an earlier one would be taken for it. */
async function chooseFlush({ histories, lag }: Source, flags: MomentFlags, untilMs: number): Promise<Moment> {
  if (flags.at !== undefined) return momentBeforeFlush(histories, untilMs, flags.onlyDb)
  if (lag !== null) throw new Mistake(`${lag} Name a time with --at.`)
  const moment = await momentBeforeFlush(histories, untilMs, flags.onlyDb)
  const gaps = await Promise.all(moment.points.map(({ history }) => history.hasGapAfter(moment.askedMs)))
  const doubt = `A restart or an outage since ${timeText(moment.askedMs)} may hide a later flush`
  if (gaps.includes(true) && flags.replace) throw new Mistake(`${doubt}; add --at latest to take this one.`)
  if (gaps.includes(true)) warn(`${doubt}.`)
  return moment
}

/** Such as `as of 2026-03-01T14:30:00.000Z`. */
export function momentText({ flush, points }: Moment): string {
  const [lastMs, firstMs] = [points[0]!.timeMs, points.findLast(({ isCurrent }) => isCurrent)!.timeMs]
  const earlier = lastMs - firstMs > SPREAD_MS ? ` (a shard has nothing after ${timeText(firstMs)})` : ''
  if (flush === null) return `as of ${timeText(lastMs)}${earlier}`
  return `from just before the ${flushText(flush)} at ${timeText(flush.timeMs)}`
}
