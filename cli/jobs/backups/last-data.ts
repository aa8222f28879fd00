/** The last state with data: servers that have lost their disks go on archiving, and so do flushed ones. */
import { factsIn } from '../../../server/backup/facts.ts'
import type { StoredSnapshot } from '../../../server/backup/layout.ts'
import { LATEST, timeText } from '../../core/flags/times.ts'
import { warn } from '../../core/output/output.ts'
import { lastAccident, momentBefore } from './flushes.ts'
import { type Moment, momentAt } from './moment.ts'
import { REPLACEMENT_MS } from './owners.ts'
import type { ShardHistory } from './shard-history.ts'

/** Clients may write before the first snapshot, so a start with this part of the earlier keys is empty. */
const EMPTY_SHARE = 0.1

/** From one empty start of all shards to the next. */
interface Life {
  readonly fromMs: number
  /** Its last moment that can be restored. */
  untilMs: number
  readonly histories: Set<ShardHistory>
}

/** The first snapshot after each. Releases up to 0.3.0 record no starts, so any of theirs may be one. */
async function emptyStarts({ store, shard, snapshots }: ShardHistory): Promise<StoredSnapshot[]> {
  const facts = factsIn(await store.list(`${shard}/facts/`))
  const starts = facts.filter(({ kind }) => kind === 'start').map(({ timeMs }) => timeMs)
  return snapshots.filter(({ timeMs, keys }, at) => {
    const before = snapshots[at - 1] ?? { timeMs: 0, keys: 0 }
    // The data has come from the other site.
    if (facts.some(fact => fact.value === 'left' && fact.timeMs > before.timeMs && fact.timeMs < timeMs))
      return false
    const isSmall = keys <= EMPTY_SHARE * before.keys
    const startMs = starts.find(ms => ms > before.timeMs && ms <= timeMs)
    if (startMs === undefined) return isSmall && timeMs < (facts[0]?.timeMs ?? LATEST)
    const nextMs = starts.find(ms => ms > timeMs) ?? LATEST
    const kinds = facts.filter(fact => fact.timeMs >= startMs && fact.timeMs < nextMs).map(({ kind }) => kind)
    // A folder has got its first keys, and not from the files of another.
    return isSmall || (kinds.includes('data') && !kinds.includes('from'))
  })
}

/** The latest first. */
async function livesOf(histories: readonly ShardHistory[]): Promise<Life[]> {
  const firstMs = Math.min(...histories.map(({ snapshots }) => snapshots[0]!.timeMs))
  const empty = (await Promise.all(histories.map(emptyStarts)))
    .flat()
    .filter(({ timeMs }) => timeMs > firstMs)
  const periods = []
  for (const history of empty.length === 0 ? [] : histories)
    for (const period of (await history.survey()).periods) periods.push({ ...period, history })
  const lives: Life[] = []
  for (const { fromMs, untilMs, history } of periods.sort((a, b) => a.fromMs - b.fromMs)) {
    if (lives.length === 0 || (fromMs > lives[0]!.untilMs && empty.some(({ timeMs }) => timeMs === fromMs)))
      lives.unshift({ fromMs, untilMs, histories: new Set() })
    lives[0]!.untilMs = Math.max(lives[0]!.untilMs, untilMs)
    lives[0]!.histories.add(history)
  }
  return lives.length > 1 ? lives : [{ fromMs: 0, untilMs: LATEST, histories: new Set(histories) }]
}

/** Not the end of the life before: its log may go on after a missing segment, and that is to be told. */
async function timeBefore(life: Life | undefined): Promise<number> {
  if (life === undefined) return LATEST
  let firstMs = life.fromMs
  for (const history of life.histories) {
    const { timeline, offset } = history.snapshots.find(({ timeMs }) => timeMs >= life.fromMs)!
    // A snapshot that was taken right at a mark has the time of the next one.
    const point = await history.pointAt(life.fromMs - 1)
    if (point?.segment.timeline === timeline && point.offset === offset)
      firstMs = Math.min(firstMs, point.timeMs)
  }
  return firstMs - 1
}

/** Whether the end of the life before has been restored in it. */
async function isHeir({ histories }: Life, before: Life): Promise<boolean> {
  const restores = (await Promise.all([...histories].map(history => history.restores()))).flat()
  return restores.some(({ sourceMs, endMs }) => endMs !== null && sourceMs === before.untilMs)
}

/**
 * The moments that may be the last with data, the latest first; the caller stops at one that has keys.
 * @param isTargets the last life is the target's own, so it has those keys already
 */
export async function* lastMoments(
  all: readonly ShardHistory[],
  untilMs: number,
  isTargets: boolean,
): AsyncGenerator<Moment> {
  const every = await livesOf(all)
  const lives = every.filter(({ fromMs }) => fromMs <= untilMs)
  for (const [at, life] of lives.entries()) {
    const histories = [...life.histories]
    const endMs = Math.min(untilMs, await timeBefore(every[every.indexOf(life) - 1]))
    const flushes = (await Promise.all(histories.map(history => history.flushes()))).flat()
    const flushMs = flushes.map(({ timeMs }) => timeMs).filter(ms => ms >= life.fromMs && ms <= endMs)
    const before = lives[at + 1]
    const isPresent = isTargets && life === every[0]
    if (before !== undefined && !(await isHeir(life, before))) {
      const start = `The servers started empty at ${timeText(life.fromMs)}`
      // What they have lost since they were established is later data, and is not on the target.
      if (isPresent && flushMs.every(ms => ms - life.fromMs < REPLACEMENT_MS)) {
        warn(`${start}, so this takes what they had before.`)
        continue
      }
      warn(`${start}; what they had before ends at ${timeText(before.untilMs)}.`)
    }
    if (isPresent)
      warn(
        'The target itself has archived the latest state; "holdfast backups" lists earlier times for --at.',
      )
    yield await momentAt(histories, LATEST, endMs)
    if (flushMs.length > 0)
      yield await momentBefore(histories, (await lastAccident(histories, endMs, true)).rounds.at(-1)!)
  }
}
