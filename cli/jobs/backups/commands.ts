/** `holdfast backups list`, `verify` and `export`. */

import { readTarget, type Target } from '../../core/connect/target.ts'
import { exitCodes } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { writeNewFiles } from '../../core/files/new-file.ts'
import { timeText } from '../../core/flags/times.ts'
import { spelled } from '../../core/output/hints.ts'
import { count, print, printJson, size, table, warn } from '../../core/output/output.ts'
import type { BackupsFlags } from './flags.ts'
import { flushText } from './moment.ts'
import { Undecided } from './owners.ts'
import type { ShardHistory } from './shard-history.ts'
import { placeText, type Source, withSource } from './source.ts'
import { writeMoment } from './write-moment.ts'

/** Of the snapshots, the flushes and the restores, without --json. */
const SHOWN_MAX = 10

async function describe(history: ShardHistory) {
  const flushes = await history.flushes()
  const tries = await history.restores()
  const { periods, damage } = await history.survey()
  return {
    shard: history.shard,
    periods: periods.map(({ fromMs, untilMs }) => ({ from: timeText(fromMs), until: timeText(untilMs) })),
    snapshots: history.snapshots.map(({ timeMs, keys, bytes }) => ({ time: timeText(timeMs), keys, bytes })),
    flushes: flushes.map(flush => ({
      time: timeText(flush.timeMs),
      command: flushText(flush),
      keys: flush.keys,
    })),
    restores: tries
      .filter(({ id }, at) => id !== tries[at - 1]?.id)
      .map(({ timeMs, sourceMs, endMs }) => ({
        time: timeText(timeMs),
        source: sourceMs === 0 ? null : timeText(sourceMs),
        complete: endMs !== null,
      })),
    damage,
  }
}

function lastOf(title: string, rows: readonly string[][]): string[] {
  const more = rows.length > SHOWN_MAX ? ` (the last ${SHOWN_MAX} of ${rows.length})` : ''
  return rows.length === 0
    ? []
    : [`${title}${more}:`, ...table(rows.slice(-SHOWN_MAX).map(row => ['', ...row]))]
}

export async function list(argument: string | undefined, flags: BackupsFlags): Promise<number> {
  try {
    return await withSource(flags, targetOf(argument, flags), source => listOne(source, flags))
  } catch (error) {
    if (!(error instanceof Undecided) || flags.json) throw error
    print(
      'Several deployments have archived there; --history lists one:',
      ...error.choices.map(each => `  ${each}`),
    )
    return exitCodes.ok
  }
}

async function listOne(source: Source, flags: BackupsFlags): Promise<number> {
  const { location, histories, id, others, lag, problem, hasSwitched } = source
  const shards = await Promise.all(histories.map(describe))
  const lines = shards.flatMap(({ periods, snapshots, flushes, restores, damage }, at) => [
    '',
    `Moments${histories[at]!.ofShard} that can be restored:`,
    ...periods.map(({ from, until }) => `  ${from} to ${until}`),
    ...lastOf(
      'Snapshots',
      snapshots.map(({ time, keys, bytes }) => [time, count(keys, 'key'), size(bytes)]),
    ),
    ...lastOf(
      'Flushes',
      flushes.map(({ time, command, keys }) => [time, command, count(keys, 'key')]),
    ),
    ...lastOf(
      'Restores, each with the time for --at that undoes it',
      restores.map(({ time, source, complete }) => [
        time,
        `of ${source ?? 'a file'}${complete ? '' : ', incomplete'}`,
      ]),
    ),
    ...damage,
  ])
  if (hasSwitched)
    lines.push(
      '',
      'The other site has the times in which it was active; a restore turns to its backups for them.',
    )
  if (others.length > 0)
    lines.push('', 'Histories of other deployments, for --history:', ...others.map(each => `  ${each}`))
  if ((flags.from ?? flags.history) === undefined && shards.some(({ flushes }) => flushes.length > 0))
    lines.push('', spelled('"holdfast restore --before-flush" undoes the last flush.'))
  if (flags.json) printJson({ location, history: id, shards, others })
  else print(`Backups ${placeText(location)}`, ...lines)
  if (lag ?? problem) warn(lag ?? problem!)
  return shards.some(({ damage }) => damage.length > 0) ? exitCodes.problems : exitCodes.ok
}

export async function verify(argument: string | undefined, flags: BackupsFlags): Promise<void> {
  const { text, failure } = await writeMoment(flags, targetOf(argument, flags), () => {})
  if (failure !== undefined) throw new Mistake(`Loaded ${text}, but archiving does not work. ${failure}`)
  if (!flags.quiet) print(`The backup is sound: loaded ${text}.`)
}

export async function exportTo(
  path: string,
  argument: string | undefined,
  flags: BackupsFlags,
): Promise<void> {
  const { text } = await writeNewFiles([path], flags.force === true, ([write]) =>
    writeMoment(flags, targetOf(argument, flags), (chunk, length) => write!(chunk.subarray(0, length))),
  )
  if (!flags.quiet) print(`Saved ${path}: ${text}.`)
}

/** With `--from` it is never read. */
function targetOf(argument: string | undefined, flags: BackupsFlags): () => Target {
  return () => readTarget(argument, flags, 'server')
}
