/** `holdfast site` and its verbs: from the operator's words to the operations, and what they print. */
import { spelled } from '../hints.ts'
import { Errand, INTERRUPTED } from '../members/errand.ts'
import { Refusal, type Venue } from '../members/venue.ts'
import { addressText } from '../tools/connect/address.ts'
import { readCertainTarget, readTarget, type Target } from '../tools/connect/target.ts'
import { exitCodes } from '../tools/failure.ts'
import type { TargetFlags } from '../tools/flags.ts'
import { print, printJson, warnOnInterrupt } from '../tools/output.ts'
import { detach, follow } from './follow.ts'
import { ownSite } from './look.ts'
import type { Outcome, Wishes } from './operation.ts'
import { promote, rejoin } from './promote.ts'
import { lostWritesIn, reportLines, reportOf } from './report.ts'
import { lackOfFollowers } from './settle.ts'
import { switchTo } from './switch.ts'
import { otherTarget, siteVenue } from './venue.ts'
import { STANDING, sentinelsOf, siteName } from './words.ts'

type Change = 'follow' | 'switch' | 'promote' | 'rejoin' | 'detach'
export type Verb = 'status' | Change

interface SiteFlags extends TargetFlags, Wishes {
  readonly json?: boolean
  /** Seconds. */
  readonly wait?: number
}

export async function site(verb: Verb, argument: string | undefined, flags: SiteFlags): Promise<number> {
  const { wait = 0 } = flags
  const target = (verb === 'status' ? readTarget : readCertainTarget)(undefined, flags, 'sentinel')
  const venue = await siteVenue(target, wait)
  if (verb === 'status') return status(venue, flags)
  if (!flags.dryRun && (verb !== 'promote' || flags.force)) warnOnInterrupt(INTERRUPTED)
  const outcome =
    verb === 'follow'
      ? await followNamed(venue, await siteVenue(otherTarget(argument!, target), wait), flags)
      : await { switch: switchTo, promote, rejoin, detach }[verb](venue, flags)
  if (flags.dryRun && outcome.isChanged) print('The checks have passed. Nothing was changed (--dry-run).')
  else print(...RESULTS[verb](outcome, target).map(spelled))
  return exitCodes.ok
}

async function status(venue: Venue, { json }: SiteFlags): Promise<number> {
  const report = await reportOf(venue)
  if (json) printJson(report)
  else print(...reportLines(report).map(spelled))
  return report.problems.length === 0 ? exitCodes.ok : exitCodes.problems
}

/** Unlike a program that starts with its old flags, an operator must hear that this had no effect. */
async function followNamed(standby: Venue, active: Venue, wishes: Wishes): Promise<Outcome> {
  const outcome = await follow(standby, active, wishes)
  if (outcome.isChanged) return outcome
  const { role, pair } = outcome.site
  if (role !== 'standby')
    throw new Refusal(`a new standby must be a new deployment, and this site ${STANDING[role!]}`)
  if ((await Errand.run(active, ownSite)).record.id !== pair!.active.id)
    throw new Refusal(`this site is the standby of ${siteName(pair!.active)}`)
  return Errand.run(standby, errand =>
    errand.until(async () => lackOfFollowers(errand, await ownSite(errand)) ?? outcome),
  )
}

const when = (isChanged: boolean): string => (isChanged ? 'now' : 'already')

function asActive({ site, isChanged }: Outcome): string {
  return `This site is ${when(isChanged)} the active one, and its primary is ${addressText(site.primary!)}.`
}

function asStandby({ site, isChanged }: Outcome): string {
  return `This site is ${when(isChanged)} the standby of ${siteName(site.pair!.active)}.`
}

/** A line with a command for the other site, if there is one. */
function forOther({ site }: Outcome, { appliance }: Target, lead: string, verb: Change): string[] {
  const { standby } = site.pair!
  if (standby === null) return []
  const aim = appliance === undefined ? `-u ${sentinelsOf(standby)}` : '--data <its directory>'
  return [`${lead} "holdfast site ${verb} ${aim}".`]
}

const RESULTS: Readonly<Record<Change, (outcome: Outcome, target: Target) => string[]>> = {
  follow: outcome => [asStandby(outcome)],
  switch: (outcome, target) => [
    asActive(outcome),
    ...forOther(outcome, target, 'To make the other site active, run', 'switch'),
  ],
  promote: (outcome, target) => [
    asActive(outcome),
    ...(outcome.isChanged ? forOther(outcome, target, 'When the other site is back, run', 'rejoin') : []),
  ],
  rejoin(outcome) {
    const lost = lostWritesIn(outcome.site)
    const silent = outcome.site.servers.filter(({ fields }) => fields === null).map(addressText)
    const isWhole = outcome.isChanged && lost.length === 0 && silent.length === 0
    return [
      outcome.site.role === 'active' ? 'The deposed servers have rejoined this site.' : asStandby(outcome),
      ...(isWhole ? ['It had no write that the promoted site lacks.'] : lost),
      ...silent.map(
        where => `${where} does not answer, and may have further writes; repeat this when it is back.`,
      ),
    ]
  },
  detach: ({ isChanged }) => [
    isChanged
      ? 'The standby is detached. Its sentinels and proxies no longer lead to this site.'
      : 'This site has no standby.',
  ],
}
