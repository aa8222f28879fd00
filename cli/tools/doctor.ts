/** `holdfast doctor`: prints why a deployment or a cluster is slow, as its page shows it. */
import { examine } from '../../shared/control/examine.ts'
import type { Channel } from '../../shared/control/sampler.ts'
import { type Diagnosis, diagnose } from '../../shared/health/diagnosis.ts'
import { tablesOf } from '../../shared/health/diagnosis-tables.ts'
import type { Answer } from '../../shared/io/net/conversation.ts'
import { spelled } from '../hints.ts'
import { Mistake } from '../mistake.ts'
import type { Address } from './connect/address.ts'
import { Declined } from './connect/questioner.ts'
import { Session } from './connect/session.ts'
import { readTarget, type Target } from './connect/target.ts'
import { exitCodes, sentence } from './failure.ts'
import type { TargetFlags } from './flags.ts'
import { count, print, printJson, table } from './output.ts'
import { findMembers } from './settings/members.ts'

interface DoctorFlags extends TargetFlags {
  readonly json?: boolean
  readonly scan: number
}

/** More than other tools wait, because the servers are expected to be slow. */
const TIMEOUT_S = 10

export async function doctor(argument: string | undefined, flags: DoctorFlags): Promise<number> {
  const target = readTarget(argument, { ...flags, timeout: flags.timeout ?? TIMEOUT_S }, 'sentinel')
  const { servers, sentinels } = await findMembers(target)
  const { logins } = target
  // What a URL says about one server holds for all.
  const server = sentinels.length > 0 ? logins.server : (logins.url ?? logins.server)
  const ofServers = { ...target, logins: { ...logins, server } }
  const examined = await examine(
    servers.map(({ address, where }) => ({ where, open: () => open(address, ofServers) })),
    { showsData: true, scanMs: flags.scan * 1000, patienceMs: target.timeoutMs },
  )
  if (examined.servers.length === 0) throw new Mistake(sentence(examined.silent[0]!.reason))
  const found = diagnose(examined, Date.now())
  const findings = found.findings.map(each => ({ ...each, remedy: spelled(each.remedy) }))
  if (flags.json) printJson({ ...found, findings })
  else print(...describe({ ...found, findings }))
  return findings.every(({ severity }) => severity === 'note') ? exitCodes.ok : exitCodes.problems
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

function describe(diagnosis: Diagnosis): string[] {
  const { findings, gaps, servers, scanned } = diagnosis
  const indented = (lines: readonly string[]): string[] => lines.map(line => `  ${line}`)
  return [
    `${count(servers.length, 'server')} examined: ${count(findings.length, 'finding')}`,
    ...findings.flatMap(({ severity, facts, remedy }) => [`${severity}: ${facts}`, `  remedy: ${remedy}`]),
    ...(gaps.length > 0 ? ['', 'This answer is partial', ...indented(gaps)] : []),
    ...(scanned.isCutShort ? ['  --scan <seconds> gives the scan more time.'] : []),
    ...tablesOf(diagnosis).flatMap(({ title, note, columns, rows }) => [
      '',
      `${title} (${note})`,
      ...indented(rows.length === 0 ? ['none found'] : table([columns, ...rows])),
    ]),
  ]
}
