/** `holdfast site` and its verbs: from the operator's words to the operations, and what they print. */

import { readCertainTarget, readTarget, type Target } from '../../core/connect/target.ts'
import type { Site } from '../../core/deployment/model.ts'
import { exitCodes } from '../../core/errors/failure.ts'
import { addressText } from '../../core/io/address.ts'
import { runJob } from '../../core/operation/command.ts'
import type { JobFlags } from '../../core/operation/flags.ts'
import { type Operation, operate } from '../../core/operation/operation.ts'
import { Refusal } from '../../core/operation/refusal.ts'
import { spelled } from '../../core/output/hints.ts'
import { print, printJson } from '../../core/output/output.ts'
import { leaderOf, ownSite, silentIn } from '../../core/sites/pair.ts'
import { STANDING, sentinelsOf, siteName } from '../../core/sites/words.ts'
import { detach, follow } from './follow.ts'
import { type Consent, promote, rejoin } from './promote.ts'
import { lostWritesIn, reportLines, reportOf } from './report.ts'
import { lackOfFollowers } from './settle.ts'
import { switchTo } from './switch.ts'
import { expectSentinels, otherTarget } from './target.ts'

type Change = 'follow' | 'switch' | 'promote' | 'rejoin' | 'detach'
export type Verb = 'status' | Change

export async function site(
  verb: Verb,
  argument: string | undefined,
  flags: JobFlags & Consent,
): Promise<number> {
  if (verb === 'status') return status(readTarget(undefined, flags, 'sentinel'), flags)
  await runJob(`site ${verb}`, readCertainTarget(undefined, flags, 'sentinel'), flags, async op => {
    const active = verb === 'follow' ? otherTarget(argument!, op.target) : null
    await expectSentinels(op)
    const jobs = { follow: () => followNamed(op, active!), switch: switchTo, promote, rejoin, detach }
    const after = await jobs[verb](op, flags)
    if (!op.dryRun || !op.hasPlanned) for (const line of RESULTS[verb](after, op)) op.tell(line)
  })
  return exitCodes.ok
}

async function status(target: Target, { json }: JobFlags): Promise<number> {
  const report = await operate(target, {}, reportOf)
  if (json) printJson(report)
  else print(...reportLines(report).map(spelled))
  return report.problems.length === 0 ? exitCodes.ok : exitCodes.problems
}

/** Unlike a program that starts with its old flags, an operator must hear that this had no effect. */
async function followNamed(op: Operation, active: Target): Promise<Site> {
  await operate(active, {}, expectSentinels)
  const own = await follow(op, active)
  if (op.hasPlanned) return own
  const { role, pair } = own
  if (role !== 'standby')
    throw new Refusal(`a new standby must be a new deployment, and this site ${STANDING[role!]}`)
  if ((await operate(active, {}, ownSite)).record.id !== pair!.active.id)
    throw new Refusal(`this site is the standby of ${siteName(pair!.active)}`)
  return op.until(async () => lackOfFollowers(op, await ownSite(op)) ?? own)
}

const when = (op: Operation): string => (op.hasPlanned ? 'now' : 'already')

function asActive(site: Site, op: Operation): string {
  return `This site is ${when(op)} the active one, and its primary is ${addressText(leaderOf(site)!)}.`
}

function asStandby(site: Site, op: Operation): string {
  return `This site is ${when(op)} the standby of ${siteName(site.pair!.active)}.`
}

/** A line with a command for the other site, if there is one. */
function forOther(site: Site, { target }: Operation, lead: string, verb: Change): string[] {
  const { standby } = site.pair!
  if (standby === null) return []
  const aim = target.appliance === undefined ? `-u ${sentinelsOf(standby)}` : '--data <its directory>'
  return [`${lead} "holdfast site ${verb} ${aim}".`]
}

const RESULTS: Readonly<Record<Change, (site: Site, op: Operation) => string[]>> = {
  follow: (site, op) => [asStandby(site, op)],
  switch: (site, op) => [
    asActive(site, op),
    ...forOther(site, op, 'To make the other site active, run', 'switch'),
  ],
  promote: (site, op) => [
    asActive(site, op),
    ...(op.hasPlanned ? forOther(site, op, 'When the other site is back, run', 'rejoin') : []),
  ],
  rejoin(site, op) {
    const lost = lostWritesIn(site)
    const silent = silentIn(site).map(addressText)
    const isWhole = op.hasPlanned && lost.length === 0 && silent.length === 0
    return [
      site.role === 'active' ? 'The deposed servers have rejoined this site.' : asStandby(site, op),
      ...(isWhole ? ['It had no write that the promoted site lacks.'] : lost),
      ...silent.map(
        where => `${where} does not answer, and may have further writes; repeat this when it is back.`,
      ),
    ]
  },
  detach: (_, op) => [
    op.hasPlanned
      ? 'The standby is detached. Its sentinels and proxies no longer lead to this site.'
      : 'This site has no standby.',
  ],
}
