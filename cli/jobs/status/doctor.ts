/** `holdfast doctor`: prints what is wrong or slow in a deployment or a cluster, as its page shows it. */

import { examine } from '../../../shared/control/examine.ts'
import type { Channel } from '../../../shared/control/sampler.ts'
import { causesOf } from '../../../shared/health/causes.ts'
import {
  type Diagnosis,
  diagnose,
  NO_FIGURES,
  reportedBy,
  type Symptom,
  withEffects,
  worstFirst,
} from '../../../shared/health/diagnosis.ts'
import { tablesOf } from '../../../shared/health/diagnosis-tables.ts'
import { addressOfProxy } from '../../../shared/health/shard-proxies.ts'
import { oncePerHost, type Problem, problem } from '../../../shared/health/verdict.ts'
import type { Answer } from '../../../shared/io/net/conversation.ts'
import { Journal } from '../../../shared/journal/journal.ts'
import type { HeardProxy } from '../../../shared/replication/briefing.ts'
import { Declined } from '../../core/connect/questioner.ts'
import { Session } from '../../core/connect/session.ts'
import { readTarget, type Target } from '../../core/connect/target.ts'
import { Connections } from '../../core/deployment/connections.ts'
import { addCopies, type Copy } from '../../core/deployment/journal-copies.ts'
import { answers, type Deployment, processesOf, serversOf } from '../../core/deployment/model.ts'
import { proxiesAt } from '../../core/deployment/shard-proxies.ts'
import { survey } from '../../core/deployment/survey.ts'
import { attempt, exitCodes, sentence } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import type { TargetFlags } from '../../core/flags/flags.ts'
import type { Address } from '../../core/io/address.ts'
import { wallMs } from '../../core/io/ports.ts'
import { spelled } from '../../core/output/hints.ts'
import { count, print, printJson, table } from '../../core/output/output.ts'
import { judge } from './judge.ts'

interface DoctorFlags extends TargetFlags {
  readonly json?: boolean
  readonly scan: number
}

/** More than other tools wait, because the servers are expected to be slow. */
const TIMEOUT_S = 10
/** A proxy's order is worth a note when so many requests have waited for it. */
const ORDER_WAITS = { least: 100, share: 0.01 }

export async function doctor(argument: string | undefined, flags: DoctorFlags): Promise<number> {
  const target = readTarget(argument, { ...flags, timeout: flags.timeout ?? TIMEOUT_S }, 'sentinel')
  const [found, problems] = await Connections.with(target, connections =>
    diagnosisOf(connections, flags.scan * 1000),
  )
  const findings = found.findings.map(each => ({ ...each, remedy: spelled(each.remedy) }))
  if (flags.json) printJson({ ...found, findings })
  else print(...describe(found, problems))
  return findings.every(({ severity }) => severity === 'note') ? exitCodes.ok : exitCodes.problems
}

async function diagnosisOf(connections: Connections, scanMs: number): Promise<[Diagnosis, Problem[]]> {
  const deployment = await survey(connections, { asksAbroad: true })
  const { target } = connections
  const [examined, judged, journal] = await Promise.all([
    examine(
      serversOf(deployment).map(({ address, where }) => ({ where, open: () => open(address, target) })),
      { showsData: true, scanMs, patienceMs: target.timeoutMs },
    ),
    deployment.isCluster || deployment.sentinels.length > 0
      ? attempt(judge(connections, deployment))
      : undefined,
    journalOf(connections, deployment),
  ])
  if (examined.servers.length === 0 && (deployment.isCluster || deployment.watch === null))
    throw new Mistake(sentence(examined.silent[0]!.reason))
  const isJudged = judged !== undefined && !(judged instanceof Mistake)
  const problems = isJudged ? [...judged.problems, ...judged.notes] : reportedBy(examined)
  if (judged instanceof Mistake) {
    const facts = `The deployment as a whole could not be judged. ${judged.message}`
    problems.push(problem('unreachable', null, facts, { isMinor: true }))
  }
  const diagnosis = diagnose(examined, wallMs(), problems, journal.entries)
  const proxies = deployment.isCluster ? await proxiesAt(connections, deployment.nodes) : []
  return [{ ...diagnosis, findings: [...diagnosis.findings, ...proxies.flatMap(ofOrder)] }, problems]
}

/** Of the copies that can be read. A process that is silent is a finding already. */
async function journalOf(connections: Connections, deployment: Deployment): Promise<Journal> {
  const [journal, copies] = [new Journal(), new Map<string, Copy>()]
  addCopies(connections, deployment, copies)
  const answering = processesOf(deployment).filter(answers)
  await Promise.all(answering.map(({ where }) => copies.get(where)?.readInto(journal)))
  return journal
}

function ofOrder(proxy: HeardProxy): Symptom[] {
  const { isWatching, orderWaits = 0, requests = 0 } = proxy
  if (!isWatching || orderWaits < Math.max(ORDER_WAITS.least, ORDER_WAITS.share * requests)) return []
  const waited = `${count(orderWaits, 'request')} of ${requests.toLocaleString('en')} have waited`
  const facts = `At the proxy ${addressOfProxy(proxy)}, ${waited} for an earlier one to another shard.`
  const remedy =
    "Give the proxy 'pipeline-order release' (--set of up and init, or the chart's proxy.pipelineOrder), " +
    'unless a plain value or a read must follow an earlier write of its pipeline.'
  return [{ severity: 'note', code: 'order-waits', facts, remedy }]
}

async function open(address: Address, target: Target): Promise<Channel> {
  const session = await Session.open(address, 'server', target)
  return {
    async ask(...words) {
      const reply = await session.request<Answer>(words)
      return reply instanceof Declined ? new Error(reply.text) : reply
    },
    close: () => session.close(),
  }
}

function describe(diagnosis: Diagnosis, problems: readonly Problem[]): string[] {
  const { servers, scanned } = diagnosis
  // A server that is silent has a finding.
  const gaps = diagnosis.gaps.filter(gap => !gap.endsWith(NO_FIGURES))
  const silent = diagnosis.gaps.length - gaps.length
  const examined = `${silent > 0 ? `${servers.length} of ` : ''}${count(servers.length + silent, 'server')}`
  const findings = worstFirst([
    ...causesOf(oncePerHost(problems)).map(withEffects),
    ...diagnosis.findings.filter(({ isCondition }) => !isCondition),
  ])
  const indented = (lines: readonly string[]): string[] => lines.map(line => `  ${line}`)
  return [
    `${examined} examined: ${count(findings.length, 'finding')}`,
    ...findings.flatMap(({ severity, facts, remedy, effects = [] }, at) => [
      `${severity}: ${facts}`,
      // Findings in a row share their remedy.
      ...(remedy && (effects.length > 0 || remedy !== findings[at + 1]?.remedy)
        ? [`  remedy: ${spelled(remedy)}`]
        : []),
      ...effects.map(each => `  - ${[each.facts, spelled(each.remedy)].filter(Boolean).join(' ')}`),
    ]),
    ...(gaps.length > 0 ? ['', 'This answer is partial', ...indented(gaps)] : []),
    ...(scanned.isCutShort ? ['  --scan <seconds> gives the scan more time.'] : []),
    ...(diagnosis.servers.length === 0 ? [] : tablesOf(diagnosis)).flatMap(
      ({ title, note, columns, rows }) => [
        '',
        `${title} (${note})`,
        ...indented(rows.length === 0 ? ['none found'] : table([columns, ...rows])),
      ],
    ),
  ]
}
