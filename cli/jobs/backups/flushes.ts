/** Which flushes `--before-flush` undoes. Those of restores are not in the store's list. */
import type { StoredFlush } from '../../../server/backup/layout.ts'
import { attempt } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { LATEST, timeText } from '../../core/flags/times.ts'
import { inOrder, type Moment } from './moment.ts'
import type { Point, ShardHistory } from './shard-history.ts'

/** Flushes that are this close may be one accident: a cluster is flushed shard by shard. */
const ROUND_MS = 60_000
/** A flush is a repetition if the one before it deleted more than this many times its keys. */
const REPEAT_RATIO = 4
/** Each round is a replay. */
const ROUNDS_MAX = 16

export interface ShardFlush extends StoredFlush {
  readonly history: ShardHistory
}

/** At most one flush of each shard, the latest first. One of them at least has deleted keys. */
type Round = readonly ShardFlush[]

interface Accident {
  /** The latest first. */
  readonly rounds: readonly Round[]
  /** An earlier flush that has not been undone, and that the operator may mean. */
  readonly other: Round | undefined
  /** The time of the last flush that has deleted keys. */
  readonly timeMs: number
}

export function keysOf(flushes: readonly StoredFlush[]): number {
  return flushes.reduce((sum, { keys }) => sum + keys, 0)
}

/** Null for all. */
export function dbsOf(flushes: readonly StoredFlush[]): number[] | null {
  return flushes.some(({ db }) => db < 0) ? null : [...new Set(flushes.map(({ db }) => db))]
}

/** The earliest that has deleted keys. */
export function firstOf(flushes: readonly ShardFlush[]): ShardFlush {
  return flushes.findLast(({ keys }) => keys > 0)!
}

/** Where a shard occurs again, two rounds are close to each other, and the longest pause divides them. */
function lastRound(flushes: readonly ShardFlush[]): Round {
  const pauses: number[] = []
  for (const [at, { history, timeMs }] of flushes.entries()) {
    pauses.push(at === 0 ? -1 : flushes[at - 1]!.timeMs - timeMs)
    const isAgain = flushes.slice(0, at).some(other => other.history === history)
    if (isAgain || pauses[at]! > ROUND_MS) return flushes.slice(0, pauses.lastIndexOf(Math.max(...pauses)))
  }
  return flushes
}

function roundsOf(flushes: readonly ShardFlush[]): Round[] {
  const rounds: Round[] = []
  for (let at = 0; at < flushes.length && rounds.length < ROUNDS_MAX; at += rounds.at(-1)!.length)
    rounds.push(lastRound(flushes.slice(at)))
  return rounds
}

/** Whether the later flushes went on to other databases, or repeated this one before the keys were back. */
function leadsTo(round: Round, later: readonly ShardFlush[]): boolean {
  const { db } = round[0]!
  if (later.some(each => each.db !== db && Math.min(each.db, db) < 0)) return false
  return keysOf(round) > REPEAT_RATIO * keysOf(later.filter(each => each.db === db))
}

function nearest(flushes: readonly ShardFlush[], { timeMs }: StoredFlush): ShardFlush | undefined {
  const distance = (flush: StoredFlush): number => Math.abs(flush.timeMs - timeMs)
  return flushes.filter(flush => distance(flush) <= ROUND_MS).sort((a, b) => distance(a) - distance(b))[0]
}

/**
 * Adds the shards that were flushed while they were empty: they may have dropped the cluster's indexes, and
 * their later keys are as new as those of the others. Such a flush goes with the one that is nearest to it.
 */
async function withEmptyShards(round: Round, all: readonly ShardFlush[]): Promise<Round> {
  const joined = [...round]
  const ofShard = Map.groupBy(all, ({ history }) => history)
  for (const [history, flushes] of ofShard) {
    const own = round.some(each => each.history === history) ? undefined : nearest(flushes, round[0]!)
    if (own?.keys !== 0) continue
    const belongs = round.some(
      each => each.db === own.db && nearest(ofShard.get(each.history)!, own) === each,
    )
    // Retention does not keep it for its own sake.
    if (belongs && !((await attempt(history.pointBefore(own))) instanceof Mistake)) joined.push(own)
  }
  return joined.sort((a, b) => b.timeMs - a.timeMs)
}

/**
 * The last flush up to a time, of one database or of any; with `joins`, also those that led to it.
 * @throws Mistake
 */
export async function lastAccident(
  histories: readonly ShardHistory[],
  untilMs: number,
  joins: boolean,
  db?: number,
): Promise<Accident> {
  const listed: ShardFlush[] = []
  for (const history of histories)
    for (const flush of await history.flushes({ alsoEmpty: true }))
      if (flush.db < 0 || flush.db === (db ?? flush.db)) listed.push({ ...flush, history })
  const all = listed.filter(({ timeMs, keys }) => timeMs <= untilMs && keys > 0)
  const [last] = all.sort((a, b) => a.timeMs - b.timeMs).reverse()
  if (last === undefined) {
    const until = untilMs === LATEST ? '' : ` up to ${timeText(untilMs)}`
    throw new Mistake(`The history has no FLUSHALL or FLUSHDB that deleted keys${until}.`)
  }
  const restores = (await Promise.all(histories.map(history => history.restores()))).flat()
  const sinceMs = Math.max(0, ...restores.map(({ timeMs }) => timeMs).filter(ms => ms < last.timeMs))
  const recent = roundsOf(all.filter(({ timeMs }) => timeMs >= sinceMs))
  const rounds = recent.slice(0, 1)
  for (const [at, round] of joins ? recent.entries() : [])
    if (at > 0 && isWithin(recent.slice(0, at + 1)) && leadsTo(round, recent.slice(0, at).flat()))
      rounds.push(...recent.slice(rounds.length, at + 1))
  const taken = rounds.flat()
  const undos = restores.filter(
    each => each.endMs !== null && all.some(({ timeMs }) => timeMs === each.sourceMs),
  )
  const isOpen = ({ timeMs }: ShardFlush): boolean =>
    !undos.some(undo => undo.sourceMs <= timeMs && timeMs < undo.timeMs)
  const other = roundsOf(all.slice(taken.length).filter(isOpen)).find(
    round => keysOf(round) > keysOf(taken) || isWithin([taken, round]),
  )
  const whole = []
  for (const round of rounds) whole.push(await withEmptyShards(round, listed))
  return { rounds: whole, other, timeMs: last.timeMs }
}

/** Whether each round is close to the one after it. */
function isWithin(rounds: readonly Round[]): boolean {
  return rounds.slice(1).every((round, at) => rounds[at]!.at(-1)!.timeMs - round[0]!.timeMs <= ROUND_MS)
}

/**
 * The whole deployment just before a round.
 * @throws Mistake
 */
export async function momentBefore(histories: readonly ShardHistory[], round: Round): Promise<Moment> {
  const flush = firstOf(round)
  const pointOf = (history: ShardHistory): Promise<Point | null> => {
    const own = round.find(each => each.history === history)
    return own ? history.pointBefore(own) : history.pointAt(flush.timeMs)
  }
  return { askedMs: flush.timeMs, points: inOrder(await Promise.all(histories.map(pointOf))), flush }
}
