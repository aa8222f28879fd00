/** `holdfast status`: prints a deployment and its problems, once or again and again. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { SyncSetSummary } from '../../../shared/replication/sync-set-summary.ts'
import { Mistake } from '../../mistake.ts'
import { readTarget, type Target } from '../connect/target.ts'
import { attempt, exitCodes } from '../failure.ts'
import type { TargetFlags } from '../flags.ts'
import { count, print, printJson, size, table } from '../output.ts'
import type { Problem } from './problem.ts'
import { type LagLimits, problemsOf } from './problems.ts'
import { type ReplicaRow, type Report, reportOf, type ServerRow } from './report.ts'
import { surveyAll } from './survey.ts'

interface StatusFlags extends TargetFlags, LagLimits {
  readonly json?: boolean
  readonly watch?: boolean
  readonly interval: number
}

interface Judged extends Report {
  readonly problems: readonly Problem[]
}

interface Status {
  readonly ok: boolean
  readonly time: string
  /** Why no sentinel could be asked. */
  readonly error: string | null
  readonly deployments: readonly Judged[]
}

const CLEAR_SCREEN = '\x1b[H\x1b[2J'

export async function status(argument: string | undefined, flags: StatusFlags): Promise<number> {
  const target = readTarget(argument, flags, 'sentinel')
  if (flags.watch) return watch(target, flags)
  const found = await look(target, flags)
  if (flags.json) printJson(found)
  if (found.error !== null) throw new Mistake(found.error)
  if (!flags.json) print(...linesOf(found))
  return found.ok ? exitCodes.ok : exitCodes.problems
}

/** Runs until it is interrupted, also while no sentinel answers. */
async function watch(target: Target, flags: StatusFlags): Promise<never> {
  for (;;) {
    const found = await look(target, flags)
    if (flags.json) printJson(found, 0)
    else {
      if (process.stdout.isTTY) process.stdout.write(CLEAR_SCREEN)
      print(found.time, ...linesOf(found), '')
    }
    await sleep(flags.interval * 1000)
  }
}

async function look(target: Target, limits: LagLimits): Promise<Status> {
  const surveys = await attempt(surveyAll(target))
  const time = new Date().toISOString()
  if (surveys instanceof Mistake) return { ok: false, time, error: surveys.message, deployments: [] }
  const deployments = surveys.map(survey => {
    const report = reportOf(survey)
    const problems = problemsOf(survey, report, limits)
    return {
      ...report,
      replicas: report.replicas.toSorted((a, b) => (a.address < b.address ? -1 : 1)),
      problems,
    }
  })
  return { ok: deployments.every(({ problems }) => problems.length === 0), time, error: null, deployments }
}

function linesOf({ error, deployments }: Status): string[] {
  return error === null ? deployments.flatMap(each => ['', ...describe(each)]).slice(1) : [error]
}

function describe({ name, primary, replicas, sentinels, quorum, quorumWrites, problems }: Judged): string[] {
  const keys = ({ keys }: ServerRow) => (keys === null ? '' : count(keys, 'key'))
  const server = (role: string, row: ServerRow) => [
    role,
    row.address,
    row.state,
    row.version ?? '',
    keys(row),
  ]
  const rows = [
    server('primary', primary),
    ...replicas.map(row => [...server(row.role ?? 'replica', row), replication(row)]),
    ...sentinels.map(row => ['sentinel', row.address, row.state, row.version ?? '']),
  ]
  return [
    `${name}: ${problems.length === 0 ? 'healthy' : count(problems.length, 'problem')}`,
    ...table(rows).map(line => `  ${line}`),
    `  quorum ${quorum.configured}: ${quorum.usable} of ${count(quorum.known, 'sentinel')} usable, ` +
      `a failover needs ${quorum.needed}`,
    ...(quorumWrites === null ? [] : describeSyncSet(quorumWrites)),
    ...problems.map(({ severity, message }) => `${severity}: ${message}`),
  ]
}

function describeSyncSet(set: SyncSetSummary): string[] {
  const { mode, state, members, needed, generation, epoch, commitOffset, leaseMs, waitMs } = set
  const facts = [
    state,
    commitOffset !== null && `commit offset ${commitOffset}`,
    leaseMs !== null && `lease ${leaseMs} ms`,
    waitMs !== null && `replies wait ${waitMs.toFixed(2)} ms on average`,
  ]
  const first = `  quorum writes ${mode}: ${facts.filter(Boolean).join(', ')}`
  if (members.length === 0) return [first]
  const listed = members.map(member => `${member.address} ${member.state}`).join(', ')
  return [first, `  sync set (generation ${generation}, epoch ${epoch}, a write needs ${needed}): ${listed}`]
}

function replication({ link, lagBytes, lagSeconds, priority }: ReplicaRow): string {
  const lag = [lagBytes === null ? '' : size(lagBytes), lagSeconds === null ? '' : `${lagSeconds} s`]
  const known = lag.filter(Boolean).join(' / ')
  const parts = [link && `link ${link}`, known && `lag ${known}`, priority === 0 && 'priority 0']
  return parts.filter(Boolean).join(', ')
}
