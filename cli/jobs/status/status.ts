/** `holdfast status`: prints a deployment or a cluster and its problems, once or again and again. */

import { withoutBystanders } from '../../../shared/health/bystanders.ts'
import { causesOf } from '../../../shared/health/causes.ts'
import type { LagLimits } from '../../../shared/health/observation.ts'
import { type Report, reportOf } from '../../../shared/health/report.ts'
import { describeSite } from '../../../shared/health/site.ts'
import type { Problem } from '../../../shared/health/verdict.ts'
import { hasOwnPrimary } from '../../../shared/replication/sites.ts'
import { readTarget, type Target } from '../../core/connect/target.ts'
import { Standalone } from '../../core/deployment/cluster.ts'
import { Connections } from '../../core/deployment/connections.ts'
import type { Cluster, Site } from '../../core/deployment/model.ts'
import { NotASentinel } from '../../core/deployment/seeds.ts'
import { proxiesAt } from '../../core/deployment/shard-proxies.ts'
import { surveyCluster, surveySites } from '../../core/deployment/survey.ts'
import { attempt, exitCodes } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import type { TargetFlags } from '../../core/flags/flags.ts'
import { shell, sleep, wallMs } from '../../core/io/ports.ts'
import { describeBackup } from '../../core/output/backup-lines.ts'
import { releaseInAim, spelled, spelledProblem } from '../../core/output/hints.ts'
import { count, print, printJson, table } from '../../core/output/output.ts'
import {
  describeCacheMode,
  describeMode,
  describeProblems,
  headlines,
  proxyCells,
  replication,
  serverCells,
} from '../../core/output/status-lines.ts'
import { releaseProblems } from '../../core/pod/findings.ts'
import { type ClusterReport, clusterReport, describeCluster } from '../cluster/report.ts'
import { type Judgement, judge } from './judge.ts'
import { openingsOf } from './openings.ts'
import { describeOutlook } from './outlook.ts'
import { describeProxies, type ProxyRow, proxyRow } from './proxies.ts'

interface StatusFlags extends TargetFlags, LagLimits {
  readonly json?: boolean
  readonly watch?: boolean
  readonly interval: number
}

type Judged = Report & Judgement

interface Status {
  readonly ok: boolean
  readonly time: string
  /** Why nobody could be asked. */
  readonly error: string | null
  readonly deployments: readonly Judged[]
  readonly cluster?: ClusterReport & Judgement & { readonly proxies: readonly ProxyRow[] }
  /** That of `holdfast up`. */
  readonly proxy?: { readonly url: string; readonly running: boolean }
  /** An appliance of `holdfast up` has no password, and nobody has chosen that. */
  readonly lacksPassword?: true
  /** What a new deployment would protect, and how to get that. */
  readonly openings?: readonly string[]
}

const NO_PASSWORD =
  'Every user of this machine can read and change the keys. A start with "holdfast up --set-password" ' +
  'gives the appliance a password, which its clients then need.'

const CLEAR_SCREEN = '\x1b[H\x1b[2J'

type Find = (connections: Connections) => Promise<Cluster | Site[]>

export function status(argument: string | undefined, flags: StatusFlags): Promise<number> {
  return observe(readTarget(argument, flags, 'sentinel'), flags, sitesOrCluster)
}

/** `holdfast cluster check`. */
export function clusterStatus(argument: string, flags: StatusFlags): Promise<number> {
  return observe(readTarget(argument, flags, 'server'), flags, surveyCluster)
}

async function sitesOrCluster(connections: Connections): Promise<Cluster | Site[]> {
  if (connections.isCluster) return surveyCluster(connections)
  return surveySites(connections, { asksAbroad: true }).catch(failure => {
    if (!(failure instanceof NotASentinel)) throw failure
    return surveyCluster(connections).catch(why => Promise.reject(why instanceof Standalone ? failure : why))
  })
}

function observe(target: Target, flags: StatusFlags, find: Find): Promise<number> {
  const connections = new Connections(target, { insists: true })
  // Each look logs in anew, because an open connection hides a refused password or certificate.
  const look = (): Promise<Status> => statusOf(connections, flags, find).finally(() => connections.close())
  return flags.watch ? watch(flags, look) : look().then(found => show(flags, found))
}

function show(flags: StatusFlags, found: Status): number {
  if (flags.json) printJson(withHints(found))
  if (found.error !== null) throw new Mistake(found.error)
  if (!flags.json) print(...linesOf(found))
  return found.ok ? exitCodes.ok : exitCodes.problems
}

/** Runs until it is interrupted, also while nobody answers. */
async function watch(flags: StatusFlags, look: () => Promise<Status>): Promise<never> {
  for (;;) {
    const found = await look()
    if (flags.json) printJson(withHints(found), 0)
    else {
      if (shell().stdout.isTTY) shell().stdout.write(CLEAR_SCREEN)
      print(found.time, ...linesOf(found), '')
    }
    await sleep(flags.interval * 1000)
  }
}

async function statusOf(connections: Connections, limits: LagLimits, find: Find): Promise<Status> {
  const found = await attempt(find(connections))
  const time = new Date(wallMs()).toISOString()
  if (found instanceof Mistake) {
    const causes = releaseInAim() === null ? [] : await releaseProblems()
    const error = [found, ...causes].map(({ message }) => message).join(' ')
    return { ok: false, time, error, deployments: [] }
  }
  const { proxy, lacksPassword } = connections.target.appliance ?? {}
  const openings = [...new Set([found].flat().flatMap(openingsOf))]
  const own = {
    ...(proxy && { proxy }),
    ...(lacksPassword && { lacksPassword }),
    ...(openings.length > 0 && { openings }),
  }
  if (!Array.isArray(found)) {
    const proxies = await proxiesAt(connections, found.nodes)
    const judged = await judge(connections, found, limits, proxies)
    const { problems } = judged
    const cluster = { ...judged, ...clusterReport(found, problems), proxies: proxies.map(proxyRow) }
    return { ok: problems.length === 0, time, error: null, deployments: [], cluster, ...own }
  }
  const deployments = await Promise.all(
    found.map(async site => {
      const report = reportOf(withoutBystanders(site.watch!))
      const replicas = report.replicas.toSorted((a, b) => (a.address < b.address ? -1 : 1))
      return { ...report, replicas, ...(await judge(connections, site, limits)) }
    }),
  )
  const ok = deployments.every(({ problems }) => problems.length === 0)
  return { ok, time, error: null, deployments, ...own }
}

/** For JSON; the text gets its hints where it is printed. */
function withHints(found: Status): Status {
  const spell = <T extends { readonly problems: readonly Problem[] }>(report: T): T => {
    const problems = report.problems.map(spelledProblem)
    return { ...report, problems, causes: causesOf(problems) }
  }
  const { error, deployments, cluster } = found
  return {
    ...found,
    error: error && spelled(error),
    deployments: deployments.map(spell),
    ...(cluster && { cluster: spell(cluster) }),
  }
}

function linesOf({ error, deployments, cluster, proxy, lacksPassword, openings = [] }: Status): string[] {
  const members = [...deployments, ...(cluster ? [cluster] : [])].flatMap(each => each.members)
  const isInTable = members.some(
    ({ address, url }) => url === proxy?.url || proxy?.url.endsWith(`/${address}`),
  )
  const own = proxy && !isInTable ? [`proxy ${proxy.url}: ${proxy.running ? 'running' : 'not running'}`] : []
  if (lacksPassword) own.push(spelled(NO_PASSWORD))
  own.push(...openings)
  if (cluster !== undefined) {
    const { notes, problems, proxies } = cluster
    const more = [...describeProxies(proxies), ...describeOutlook(cluster, problems)]
    return [...describeCluster(cluster, more), ...describeProblems(notes), ...own]
  }
  if (error !== null) return [spelled(error)]
  const worstFirst = deployments.toSorted(
    (a, b) => Number(b.problems.length > 0) - Number(a.problems.length > 0),
  )
  return [...worstFirst.flatMap(each => ['', ...describe(each)]).slice(1), ...own]
}

function describe(judged: Judged): string[] {
  const { name, primary, replicas, sentinels, quorum, problems, site } = judged
  const ofPrimary = [
    ...describeMode(judged.quorumWrites, [primary, ...judged.replicas], judged.quorumWritesKnown),
    ...describeCacheMode([primary, ...judged.replicas]),
    ...describeBackup(primary.backup),
  ]
  const where = hasOwnPrimary(site?.role) ? [] : ['in the other site']
  const rows = [
    ...(site?.role === 'detached' ? [] : [[...serverCells('primary', primary), ...where]]),
    ...replicas.map(row => [...serverCells(row.role ?? 'replica', row), replication(row, primary)]),
    ...sentinels.map(row => ['sentinel', row.address, row.state, row.version ?? '']),
    ...judged.members.filter(({ kind }) => kind === 'proxy').map(proxyCells),
  ]
  return [
    ...headlines(name, problems),
    ...table(rows).map(line => `  ${line}`),
    `  quorum ${quorum.configured}: ${quorum.usable} of ${count(quorum.known, 'sentinel')} usable, ` +
      `a failover needs ${quorum.needed}`,
    ...(hasOwnPrimary(site?.role) ? ofPrimary : []).map(line => `  ${line}`),
    ...(site ? [`  site: ${describeSite(site)}`] : []),
    ...describeOutlook(judged, problems),
    ...describeProblems(judged.notes),
  ]
}
