/** `holdfast verify`: tells whether all members have the same data, for one shard after the other. */

import { keyText } from '../../../shared/replication/verification.ts'
import { readCertainTarget, readTarget } from '../../core/connect/target.ts'
import { Connections } from '../../core/deployment/connections.ts'
import { attempt, exitCodes } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import type { TargetFlags } from '../../core/flags/flags.ts'
import { spelled } from '../../core/output/hints.ts'
import { count, print, printJson, table } from '../../core/output/output.ts'
import { type Compared, SPREAD } from './comparison.ts'
import { findGroups } from './groups.ts'
import { Verification, type Verified } from './verification.ts'

interface VerifyFlags extends TargetFlags {
  readonly repair?: boolean
  /** Seconds. */
  readonly wait: number
  readonly json?: boolean
}

const HEADLINES = {
  equal: 'all members are equal',
  different: 'the data differs',
  incomplete: 'not verified',
}

export function verify(argument: string | undefined, flags: VerifyFlags): Promise<number> {
  const target = (flags.repair ? readCertainTarget : readTarget)(argument, flags, 'sentinel')
  return Connections.with(target, connections => verifyAll(connections, flags), { insists: true })
}

async function verifyAll(connections: Connections, flags: VerifyFlags): Promise<number> {
  const found = await attempt(findGroups(connections))
  if (found instanceof Mistake) {
    if (flags.json) printJson({ ok: false, error: spelled(found.message), groups: [], differences: [] })
    throw found
  }
  const groups: Verified[] = []
  for (const group of found.groups) {
    groups.push(await new Verification(group, 1000 * flags.wait).run(flags.repair === true))
    if (!flags.json) print(...describe(groups.at(-1)!))
  }
  const { differences } = found
  const ok = differences.length === 0 && groups.every(({ result }) => result === 'equal')
  if (flags.json) printJson({ ok, error: null, groups, differences })
  else if (differences.length > 0) print(...differences)
  if (differences.length > 0 || groups.some(({ result }) => result === 'different')) return exitCodes.problems
  return ok ? exitCodes.ok : exitCodes.failed
}

function describe({ name, result, offset, members, hasMoreKeys, repaired, error }: Verified): string[] {
  const keysOf = ({ differences }: Compared): string[] =>
    differences.map(each => `    ${each.how.padEnd(7)}  ${keyText(each)}`)
  const rows = table(
    members.map(each => [each.role, each.address, each.state, each.reason ?? count(each.keys!, 'key')]),
  )
  const advice = error ?? adviceFor(members)
  return [
    `${name}: ${HEADLINES[result]}${offset === null ? '' : ` at offset ${offset}`}`,
    ...members.flatMap((each, at) => [`  ${rows[at]}`, ...keysOf(each)]),
    ...(hasMoreKeys ? ['  Not all keys are named: they are too many, or have changed since.'] : []),
    ...repaired.flatMap(each => [`  repaired ${each.address}`, ...keysOf(each)]),
    ...(advice === null ? [] : [spelled(advice)]),
  ]
}

function adviceFor(members: readonly Compared[]): string | null {
  const has = (wanted: Compared['state']): boolean => members.some(({ state }) => state === wanted)
  if (members.length === 1) return 'This server has no replica to compare with.'
  if (has('disputed') && members[0]!.hasSpread) return SPREAD
  if (has('disputed')) return 'No majority agrees. Bring back the absent members, or write these keys again.'
  if (members[0]!.state === 'differs')
    return (
      "Clients read the primary's version of these keys. If that is the right one, write them again. " +
      'Otherwise "holdfast verify --repair" fails over and discards it.'
    )
  return has('differs')
    ? '"holdfast verify --repair" replaces what differs by the data of the majority.'
    : null
}
