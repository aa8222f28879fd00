/** From the flags to an RDB stream, for `restore`, `backups verify` and `backups export`. */
import type { RdbSink } from '../../../server/rdb/write/rdb-writer.ts'
import type { Target } from '../../core/connect/target.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { keyFilter } from '../../core/files/key-filter.ts'
import { LATEST, readTime, timeText } from '../../core/flags/times.ts'
import { count, warn } from '../../core/output/output.ts'
import { choices, momentText, type Pin, type Recipient } from './choice.ts'
import type { BackupsFlags } from './flags.ts'
import { firstOf } from './flushes.ts'
import { flushText } from './moment.ts'
import { lacksBefore, type Rebuilt, rebuild, rebuildFlushed } from './rebuild.ts'
import { placeText, type Source, withSource } from './source.ts'

export interface Written extends Rebuilt {
  /** Such as `3 keys as of ...`. */
  readonly text: string
  /** Why archiving fails or lags. */
  readonly failure: string | undefined
  readonly pin: Pin
  /** Whether it is from the history of the target. */
  readonly isOwn: boolean
  /** The moment, or the first of the flushes. */
  readonly sourceMs: number
  /** Whether something else has been restored since then. */
  readonly isOverwritten: boolean
  /** The latest state was asked for, and another site may have a later one. */
  readonly mayBeOld: boolean
}

/** @param recipient of a restore; its `rewind` takes back what the sink has got */
export function writeMoment(
  flags: BackupsFlags,
  target: () => Target,
  sink: RdbSink,
  recipient?: Recipient & { readonly merges: boolean; rewind(): void },
): Promise<Written> {
  const { match, partial: isPartial = false, quiet = false } = flags
  const mayBypass = recipient !== undefined
  const options = {
    sink,
    filter: keyFilter(match),
    isPartial,
    mayBypass,
    merges: recipient?.merges === true,
    quiet,
  }
  const seeksData = !flags.beforeFlush && readTime(flags.at ?? 'latest') === LATEST
  const history = flags.from && recipient?.pin?.history
  const write = async (source: Source): Promise<Written> => {
    for await (const choice of choices(source, flags, recipient)) {
      if (flags.beforeFlush) await recipient?.admit('moment' in choice ? null : choice.flushes)
      const rebuilt = await ('moment' in choice
        ? rebuild(choice.moment, options)
        : rebuildFlushed(choice.flushes, { ...options, turnsSince: source.turnsSince, lag: source.lag }))
      const lacks = [...rebuilt.lacks]
      if ('flushes' in choice) lacks.push(...(await lacksBefore(source.histories, choice.flushes, quiet)))
      if (lacks.length > 0 && !isPartial)
        throw new Mistake(`${lacks.join('. ')}. To accept that, add --partial.`)
      for (const lack of lacks) warn(`${lack}.`)
      const moment =
        'moment' in choice ? choice.moment : { flush: firstOf(choice.flushes), points: rebuilt.points }
      if (recipient && seeksData && rebuilt.isEmpty) {
        if (!quiet) warn(`Passing over the state ${momentText(moment)}, which has no keys.`)
        recipient.rewind()
        continue
      }
      if (!recipient && rebuilt.isEmpty && !quiet)
        warn('There were no keys at that moment; "holdfast backups" lists the flushes and the other times.')
      for (const line of rebuilt.warnings) warn(line)
      const sourceMs = (moment.flush ?? rebuilt.points[0]!).timeMs
      const restores = await rebuilt.points[0]!.history.restores()
      const last = restores.findLast(({ timeMs }) => timeMs < sourceMs)
      if (last !== undefined && (last.endMs ?? LATEST) > sourceMs)
        warn(`The restore of ${timeText(last.timeMs)} had not ended by then, so keys may be missing.`)
      if (recipient && seeksData && moment.flush === null && match === undefined)
        await mindFlush(rebuilt, last?.timeMs ?? 0)
      const undo = restores.findLast(each => each.sourceMs === sourceMs && each.endMs !== null)
      if (undo !== undefined && recipient && moment.flush !== null && !quiet)
        warn(`This flush has been undone before, at ${timeText(undo.timeMs)}.`)
      const keys = count(rebuilt.keys, match === undefined ? 'key' : 'matching key')
      const shards = new Set(rebuilt.points.map(({ history }) => history)).size
      const text = `${keys}${shards > 1 ? ` of ${shards} shards` : ''} ${momentText(moment)}`
      const isOverwritten = restores.some(each => each.timeMs > sourceMs && each.sourceMs !== sourceMs)
      const failure = source.problem ?? source.lag ?? undefined
      return {
        ...rebuilt,
        text,
        failure,
        pin: { ...choice.pin, history: source.id },
        isOwn: source.isOwn,
        sourceMs,
        isOverwritten,
        mayBeOld: choice.mayBeOld === true,
      }
    }
    throw new Mistake(
      `The backups ${placeText(source.location)} end without keys; ` +
        '"holdfast backups" lists the times for --at.',
    )
  }
  return withSource(history ? { ...flags, history } : flags, target, write, recipient)
}

/** The latest state has keys even if clients have written only a few since a flush. */
async function mindFlush({ points, keys }: Rebuilt, sinceMs: number): Promise<void> {
  for (const { history, timeMs: untilMs } of points) {
    const flush = (await history.flushes()).findLast(
      each => each.timeMs > sinceMs && each.timeMs <= untilMs && each.keys > keys,
    )
    if (flush === undefined) continue
    const deleted = `A ${flushText(flush)} had deleted ${count(flush.keys, 'key')} by then`
    return warn(`${deleted}; --before-flush --at ${timeText(flush.timeMs)} takes the state before it.`)
  }
}
