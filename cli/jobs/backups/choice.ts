/** What the flags name in the backups: a moment, or the flushes to undo. */

import { Mistake } from '../../core/errors/mistake.ts'
import { LATEST, readTime, timeText } from '../../core/flags/times.ts'
import { wallMs } from '../../core/io/ports.ts'
import { count, warn } from '../../core/output/output.ts'
import type { MomentFlags, StoreFlags } from './flags.ts'
import { keysOf, lastAccident, momentBefore, type ShardFlush } from './flushes.ts'
import { lastMoments } from './last-data.ts'
import { flushText, type Moment, momentAt } from './moment.ts'
import type { ShardHistory } from './shard-history.ts'
import { type Archiving, prefer, type Source } from './source.ts'

const AHEAD_MAX_MS = 60_000
/** The points of shards that take writes are closer than this. */
const SPREAD_MS = 2000

/** With the same flags it leads to the same choice, whatever has been archived since. */
export interface Pin {
  readonly history?: string | undefined
  readonly untilMs: number
  /** Whether only what flushes have deleted is restored. */
  readonly isUndo: boolean
}

/** The target of a restore. */
export interface Recipient extends Archiving {
  /** What its primaries are archiving. */
  readonly timelines: readonly string[]
  readonly isEmpty: boolean
  /** Of the interrupted restore that this one repeats. */
  readonly pin: Pin | undefined
  /**
   * Called before anything is loaded for `--before-flush`.
   * @param flushes those to undo; null if the whole state before them is restored
   * @throws Mistake if it will not take the data
   */
  admit(flushes: readonly ShardFlush[] | null): Promise<void>
}

type Choice = { readonly pin: Pin; readonly mayBeOld?: boolean } & (
  | { readonly moment: Moment }
  | { readonly flushes: readonly ShardFlush[] }
)

/** Only a restore of `latest` has more than one: it goes back until it finds keys. */
export async function* choices(
  source: Source,
  flags: MomentFlags & StoreFlags,
  recipient?: Recipient,
): AsyncGenerator<Choice> {
  const { histories, lag } = source
  const askedMs = readTime(flags.at ?? 'latest')
  const untilMs = recipient?.pin?.untilMs ?? askedMs
  for (const timeline of flags.timeline?.split(',') ?? [])
    if (!(await prefer(histories, timeline, untilMs)))
      throw new Mistake(`There is no timeline ${timeline} at that time.`)
  const isOpen = flags.at === undefined && untilMs === LATEST
  // If the last flush is not in the store, an earlier one would be taken for it.
  if (lag !== null && flags.beforeFlush && isOpen) throw new Mistake(`${lag} Name a time with --at.`)
  const { completeMs = LATEST } = source
  if (!flags.beforeFlush && !flags.partial && askedMs !== LATEST && untilMs > completeMs)
    throw new Mistake(`${lag} The last moment that they have is --at ${timeText(completeMs)}.`)
  if (lag !== null) warn(lag)
  let isUpToDate = false
  for (const timeline of flags.timeline === undefined ? (recipient?.timelines ?? []) : [])
    isUpToDate ||= await prefer(histories, timeline, LATEST)
  if (flags.beforeFlush) {
    const isUndo =
      recipient?.pin?.isUndo ??
      (recipient !== undefined &&
        (!(flags.from ?? flags.history) || ((source.isOwn || isUpToDate) && !recipient.isEmpty)))
    return yield await chooseFlush(source, flags, { untilMs, isUndo }, askedMs === LATEST, recipient)
  }
  if (recipient && untilMs === LATEST && histories[0]!.hasLeft) {
    const end = timeText((await momentAt(histories, LATEST)).points[0]!.timeMs)
    throw new Mistake(
      'These backups end where the other site took over, so name its backups with --from or --history. ' +
        `For the last state of this site, add --at ${end}.`,
    )
  }
  // A site that was lost has recorded no successor.
  const mayBeOld = askedMs === LATEST && (histories[0]!.hasLeft || (histories[0]!.isOfSite && !source.isOwn))
  if (mayBeOld)
    warn(
      'These are the backups of one of two sites. If the other has taken over since, it has later data; ' +
        'name its backups with --from or --history.',
    )
  const moments =
    askedMs === LATEST && recipient
      ? lastMoments(histories, untilMs, isUpToDate && isOpen)
      : [momentAt(histories, untilMs)]
  let endMs = askedMs === LATEST ? 0 : untilMs
  for await (const moment of moments) {
    if (moment.askedMs === LATEST) endMs = moment.points[0]!.timeMs
    if (askedMs === LATEST) expectPast(endMs)
    yield { moment, pin: { untilMs: endMs, isUndo: false }, mayBeOld }
  }
}

function expectPast(timeMs: number): void {
  if (timeMs > wallMs() + AHEAD_MAX_MS)
    throw new Mistake(
      `The history goes up to ${timeText(timeMs)}, so a clock was wrong; name a time with --at.`,
    )
}

async function chooseFlush(
  { hasSwitched, histories, term }: Source,
  flags: MomentFlags,
  { untilMs, isUndo }: Pin,
  joins: boolean,
  recipient: Recipient | undefined,
): Promise<Choice> {
  if (term !== undefined && term.flushMs <= untilMs) await expectFlush(histories[0]!, term.flushMs)
  // A later one in that history is among the writes that a forced promotion has lost.
  const endMs = term?.isOver ? Math.min(untilMs, term.flushMs) : untilMs
  const { rounds, other, timeMs } = await lastAccident(histories, endMs, joins, flags.onlyDb)
  const isLast = term?.isCertain === true && term.flushMs === timeMs
  if (untilMs === LATEST) expectPast(timeMs)
  if (!isLast && (untilMs === LATEST || (hasSwitched && untilMs > timeMs))) {
    const gaps = await Promise.all(histories.map(history => history.hasGapAfter(timeMs)))
    if (term?.isOver) gaps.push(!term.isCertain)
    else if (histories[0]!.hasLeft) gaps.push(true)
    const doubt = `A gap in the history since ${timeText(timeMs)} may hide a later flush`
    if (gaps.includes(true) && hasSwitched)
      throw new Mistake(
        `${doubt} on the other site. To undo one of this site, add ${waysTo([...rounds, other])}.`,
      )
    if (gaps.includes(true) && recipient !== undefined)
      throw new Mistake(`${doubt}. To undo one that the backups have, add ${waysTo([...rounds, other])}.`)
    if (gaps.includes(true)) warn(`${doubt}.`)
  }
  if (joins && untilMs !== LATEST) await mindLaterFlush(histories, rounds.flat(), flags)
  if (rounds.length > 1) {
    warn(`${rounds.length} flushes in a row count as one; add --at ${timeText(timeMs)} for the last alone.`)
    const kinds = new Set(rounds.toReversed().map(round => flushText(round[0]!)))
    if (kinds.size > 1) warn(`They are: ${[...kinds].join(', ')}.`)
  }
  if (other !== undefined && joins) {
    const earlier = `An earlier ${flushText(other[0]!)} deleted ${count(keysOf(other), 'key')}`
    warn(`${earlier}; add --at ${timeText(other[0]!.timeMs)} to undo that one.`)
  }
  const pin = { untilMs: timeMs, isUndo }
  return isUndo
    ? { pin, flushes: rounds.flat() }
    : { pin, moment: await momentBefore(histories, rounds.at(-1)!) }
}

/** Otherwise an earlier one would be undone in its place. */
async function expectFlush(history: ShardHistory, flushMs: number): Promise<void> {
  if ((await history.flushes()).some(({ timeMs }) => timeMs >= flushMs)) return
  throw new Mistake(
    `The backups lack the flush at ${timeText(flushMs)}; "holdfast backups" lists the moments and the ` +
      'earlier flushes for --at.',
  )
}

function waysTo(rounds: readonly (readonly ShardFlush[] | undefined)[]): string {
  return rounds
    .filter(round => round !== undefined)
    .map(
      round => `--at ${timeText(round[0]!.timeMs)} (${count(keysOf(round), 'key')}, ${flushText(round[0]!)})`,
    )
    .join(' or ')
}

/**
 * A flush since an undo was interrupted may have cleared away its keys, or be a new accident.
 * @throws Mistake if it has deleted more than those
 */
async function mindLaterFlush(
  histories: Source['histories'],
  undone: readonly ShardFlush[],
  { onlyDb }: MomentFlags,
): Promise<void> {
  const { rounds, timeMs } = await lastAccident(histories, LATEST, false, onlyDb)
  if (timeMs <= undone[0]!.timeMs) return
  const keys = keysOf(rounds[0]!)
  const later = `A later ${flushText(rounds[0]![0]!)} deleted ${count(keys, 'key')}`
  const ways = `${later}; add --at ${timeText(timeMs)} to undo that one`
  if (keys <= keysOf(undone)) return warn(`${ways}.`)
  throw new Mistake(`${ways}, or --at ${timeText(undone[0]!.timeMs)} for the interrupted undo.`)
}

/** Such as `as of 2026-03-01T14:30:00.000Z`. */
export function momentText({ flush, points }: Omit<Moment, 'askedMs'>): string {
  const [lastMs, firstMs] = [points[0]!.timeMs, points.findLast(({ isCurrent }) => isCurrent)!.timeMs]
  const earlier = lastMs - firstMs > SPREAD_MS ? ` (a shard has nothing after ${timeText(firstMs)})` : ''
  if (flush === null) return `as of ${timeText(lastMs)}${earlier}`
  return `from just before the ${flushText(flush)} at ${timeText(flush.timeMs)}`
}
