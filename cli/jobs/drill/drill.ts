/**
 * `holdfast drill`: an application, built on ioredis, writes by every way into a deployment while its primary
 * hands over, and reports what it has met. Its connections are ioredis's own, so no simulation runs it.
 */

import { readCertainTarget } from '../../core/connect/target.ts'
import { answers, type Deployment, serversOf } from '../../core/deployment/model.ts'
import { attempt, exitCodes } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { nowMs } from '../../core/io/ports.ts'
import type { JobFlags } from '../../core/operation/flags.ts'
import { type Operation, operate } from '../../core/operation/operation.ts'
import { releaseInAim } from '../../core/output/hints.ts'
import { count, print, printJson, warn } from '../../core/output/output.ts'
import { exercise, isHarmed, type Outcome, type WayReport } from './exercise.ts'
import { type Handover, handOver, hasHandover, inTurn } from './handover.ts'
import { PAUSE_MS } from './ledger.ts'
import { namedWay, waysTo } from './ways.ts'
import { PREFIX, type Writer } from './writer.ts'

interface DrillFlags extends JobFlags {
  readonly handover: boolean
  readonly wait: number
  /** Seconds. */
  readonly for?: number
  readonly prefix?: string
}

interface Report extends Outcome {
  readonly handovers: readonly Handover[]
}

const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const
const PAUSES_SHOWN = 10
const STANDBY =
  'This site is not active: its writes go to the other site, and it has no primary to hand over.'

export async function drill(argument: string | undefined, flags: DrillFlags): Promise<number> {
  const target = readCertainTarget(argument, flags, 'sentinel')
  const interruption = new AbortController()
  for (const name of SIGNALS) process.on(name, () => interruption.abort())
  const options = { title: 'drill', signal: interruption.signal, waitMs: flags.wait * 1000 }
  const report = await operate(target, options, op => carryOut(op, flags))
  const isSound = !report.ways.some(isHarmed)
  if (flags.json) printJson({ ok: isSound && report.error === null, ...report })
  else print(...linesOf(report))
  if (report.error !== null) warn(report.error)
  return !isSound ? exitCodes.problems : report.error === null ? exitCodes.ok : exitCodes.failed
}

async function carryOut(op: Operation, flags: DrillFlags): Promise<Report> {
  const { prefix = PREFIX, for: seconds = 0 } = flags
  const deployment = await surveyed(op, flags)
  const movesPrimary = flags.handover && hasHandover(deployment!)
  if (flags.handover && !movesPrimary) warn(STANDBY)
  const url = op.target.appliance?.proxy?.url ?? releaseInAim()?.url
  const ways = deployment ? await waysTo(op, deployment, url) : [namedWay(op.target)]
  const handovers: Handover[] = []
  const meanwhile = async ([writer]: readonly Writer[]): Promise<void> => {
    const endMs = nowMs() + seconds * 1000
    if (movesPrimary)
      handovers.push(...(await inTurn(op, writer!, `${prefix}handover`, () => handOver(op, deployment!))))
    await op.until(async () => (nowMs() < endMs ? 'it writes' : null), { waitMs: Infinity })
  }
  return { handovers, ...(await exercise(op, deployment, ways, { prefix, seconds, meanwhile })) }
}

/** Null if the target is one server or URL, whose user may only be an application. */
async function surveyed(op: Operation, { handover }: DrillFlags): Promise<Deployment | null> {
  const found = await attempt(op.survey())
  const isKnown = !(found instanceof Mistake) && (found.isCluster || found.asked.some(answers))
  if (isKnown) return found
  const why = found instanceof Mistake ? found : (serversOf(found)[0]!.answer as Mistake)
  if (op.target.addresses.length !== 1 || !why.message.includes('NOPERM')) throw why
  if (handover) throw new Mistake(`${why.message} This user can run a drill only with --no-handover.`)
  warn('This user may not ask for the members of the deployment, so only the named address is tried.')
  return null
}

function linesOf({ handovers, ways, error }: Report): string[] {
  const verdict = ways.some(isHarmed)
    ? ['The drill has failed: writes were lost or doubled.']
    : error === null
      ? ['The drill has passed: no write was lost or doubled.']
      : []
  return [
    ...handovers.map(({ from, to }) => `${from} handed over to ${to}.`),
    ...ways.flatMap(describe),
    ...verdict,
  ]
}

function describe(report: WayReport): string[] {
  const { way, acknowledged, lost, doubled, refused, unanswered, applied, evicted, pauses } = report
  if (!report.isRead && acknowledged === 0) return [`${way}: not judged, because no key could be read`]
  const longest = pauses.toSorted((a, b) => b.ms - a.ms).slice(0, PAUSES_SHOWN)
  const details = [
    !report.isRead && 'some keys could not be read, and are not counted',
    pauses.length === 0 && `no pause over ${PAUSE_MS} ms (the longest gap was ${report.longestGapMs} ms)`,
    ...pauses
      .filter(pause => longest.includes(pause))
      .map(
        ({ ms, atMs, shard }) => `a pause of ${ms} ms after ${atMs} ms${shard ? ` on shard ${shard}` : ''}`,
      ),
    pauses.length > longest.length && count(pauses.length - longest.length, 'shorter pause'),
    refused > 0 && `${count(refused, 'write')} got an error`,
    unanswered > 0 &&
      `${count(unanswered, 'write')} got no reply, which is no loss or doubling; ${applied} took effect`,
    evicted > 0 && `${count(evicted, 'write')} cannot be judged, because the servers evict keys`,
  ]
  return [
    `${way}: ${count(acknowledged, 'write')} acknowledged, ${lost} lost, ${doubled} doubled`,
    ...details.flatMap(line => (line ? `  ${line}` : [])),
  ]
}
