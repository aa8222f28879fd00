/** The course of a drill: all ways write, something happens, they write on, and then each reads its keys. */
import { type Deployment, serversOf } from '../../core/deployment/model.ts'
import { attempt } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import type { Operation } from '../../core/operation/operation.ts'
import { WAIT_SECONDS } from '../../core/operation/patience.ts'
import type { Pause, Tally } from './ledger.ts'
import type { Way } from './ways.ts'
import { all, PREFIX, Writer } from './writer.ts'

export interface WayReport extends Tally {
  readonly way: string
  /** If not, the figures leave out the keys that could not be read. */
  readonly isRead: boolean
  readonly pauses: readonly (Pause & { readonly shard?: number })[]
  readonly longestGapMs: number
}

export interface Outcome {
  readonly ways: readonly WayReport[]
  /** Why the drill is not complete. */
  readonly error: string | null
}

interface Course {
  readonly prefix?: string
  /** How long `meanwhile` is to take at least. */
  readonly seconds?: number
  /** Runs while all ways write. */
  readonly meanwhile?: (writers: readonly Writer[]) => Promise<void>
}

/** For each key, before and after whatever happens. */
const WRITES = 20

/** @param before null if the user may not survey it */
export async function exercise(
  op: Operation,
  before: Deployment | null,
  ways: readonly Way[],
  { prefix = PREFIX, seconds = 0, meanwhile }: Course = {},
): Promise<Outcome> {
  const { signal, waitMs = WAIT_SECONDS * 1000 } = op.options
  const { timeoutMs } = op.target
  const writers = ways.map(way => new Writer(way, prefix, seconds + waitMs / 1000))
  const write = async (): Promise<void> => {
    for (const writer of writers) writer.start()
    await all(writers.map(writer => writer.advance(WRITES, timeoutMs, signal)))
    if (meanwhile === undefined) return
    await meanwhile(writers)
    await all(writers.map(writer => writer.advance(WRITES, waitMs, signal)))
  }
  const failures: unknown[] = []
  const read = (): Promise<void> => all(writers.map(writer => writer.read(timeoutMs)))
  const close = (): Promise<void> => all(writers.map(writer => writer.close(timeoutMs)))
  for (const step of [write, read, close]) await step().catch(error => failures.push(error))
  for (const failure of failures) if (!(failure instanceof Mistake)) throw failure
  const isMissing = writers.some(writer => reportOn(writer, false).lost > 0)
  const hasEvicted = isMissing && before !== null && (await evictsSince(op, before))
  const error = [...new Set(failures.map(failure => (failure as Mistake).message))].join(' ') || null
  return { ways: writers.map(writer => reportOn(writer, hasEvicted)), error }
}

async function evictsSince(op: Operation, before: Deployment): Promise<boolean> {
  const now = await attempt(op.survey())
  const counts = new Map(serversOf(before).map(({ info }) => [info?.runId, info?.memory.evictedKeys]))
  return (now instanceof Mistake ? [] : serversOf(now)).some(
    ({ info }) => info !== null && info.memory.evictedKeys > (counts.get(info.runId) ?? 0),
  )
}

function reportOn({ name, lanes }: Writer, hasEvicted: boolean): WayReport {
  const tallies = lanes.flatMap(({ ledger, value }) =>
    value === null ? [] : ledger.tally(value, hasEvicted),
  )
  const sum = (figure: keyof Tally): number => tallies.reduce((total, each) => total + each[figure], 0)
  const pauses = lanes.flatMap(({ ledger }, at) =>
    ledger.pauses.map(pause => (lanes.length > 1 ? { ...pause, shard: at + 1 } : pause)),
  )
  return {
    way: name,
    isRead: tallies.length === lanes.length,
    acknowledged: sum('acknowledged'),
    lost: sum('lost'),
    doubled: sum('doubled'),
    refused: sum('refused'),
    unanswered: sum('unanswered'),
    applied: sum('applied'),
    evicted: sum('evicted'),
    pauses: pauses.sort((a, b) => a.atMs - b.atMs),
    longestGapMs: Math.max(...lanes.map(({ ledger }) => ledger.longestGapMs)),
  }
}

export function isHarmed({ lost, doubled }: WayReport): boolean {
  return lost + doubled > 0
}

/** A write was lost or doubled, which no further try makes good. */
export class Harm extends Mistake {}

/**
 * A drill without a handover, as a step of `helm test`. Returns null, or why it has not been completed.
 * @throws Harm
 */
export async function checkWrites(
  op: Operation,
  deployment: Deployment,
  ways: Way[],
): Promise<string | null> {
  const { ways: reports, error } = await exercise(op, deployment, ways)
  const harmed = reports.find(isHarmed)
  if (harmed === undefined) return error
  throw new Harm(`of the writes ${harmed.way}, ${harmed.lost} were lost and ${harmed.doubled} doubled`)
}
