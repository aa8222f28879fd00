/**
 * A planned switch. It is aimed at the site that is to become active, so a repetition never switches back.
 * The tool sends one command; the servers do the rest, also if the tool is interrupted.
 */

import { harmIn, verdictAfter } from '../../../shared/health/prospect.ts'
import type { Verdict } from '../../../shared/health/verdict.ts'
import { votersOf } from '../../../shared/replication/deployment.ts'
import { entryOf, listedIn, type Server, type Site } from '../../core/deployment/model.ts'
import { attempt, sentence } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import type { Waivers } from '../../core/operation/handover.ts'
import type { Operation, Plan } from '../../core/operation/operation.ts'
import { until } from '../../core/operation/patience.ts'
import { examined, harmText, heardOf } from '../../core/operation/prospect.ts'
import { Refusal, silenceOf } from '../../core/operation/refusal.ts'
import {
  answeringIn,
  type FoundedSite,
  follows,
  lackOfNews,
  leaderOf,
  mostVoters,
  orderSite,
  otherSite,
  type PairedSite,
  pairedSite,
  silentIn,
  troubleIn,
} from '../../core/sites/pair.ts'
import { STANDING, siteName } from '../../core/sites/words.ts'
import { clockDifference, differencesOf } from './differences.ts'
import { lackOfFollowers, lackOfService } from './settle.ts'

/** The switch is done without the former site, so it is awaited only this long. */
const FORMER_MS = 10_000
const STOPPED =
  'The other site may have stopped for the switch; if this one is gone, aim "site promote" at the other.'

export async function switchTo(op: Operation, waivers: Waivers = {}): Promise<PairedSite> {
  /** The one that this run ends. */
  let epoch: number | undefined
  const plan = async (own: PairedSite | Mistake): Promise<Plan<PairedSite> | string> => {
    if (own instanceof Refusal || (own instanceof Mistake && epoch === undefined)) throw own
    if (own instanceof Mistake) return `${sentence(own.message)} ${STOPPED}`
    const other = await otherSite(op, own)
    const lack = lackOfNews(own, other)
    if (lack !== null) return lack
    if (own.role === 'active') return lackOfService(own) ?? { steps: [], result: own }
    if (own.role !== 'standby' && own.role !== 'candidate')
      throw new Refusal(`this site ${STANDING[own.role]}`)
    epoch ??= own.pair.epoch
    if (own.role === 'candidate' || own.pair.seal || leaderOf(other)?.info?.site?.role === 'sealed') {
      const take = async () => `the other site has stopped, and this one is taking over. ${troubleIn(own)}`
      return { steps: [{ what: 'Let this site take over.', take }], result: own }
    }
    if (own.pair.epoch !== epoch) throw new Refusal('somebody else has switched the sites meanwhile')
    const what = `Stop the writes of ${siteName(other!.record)}, and let this site take over when it has all.`
    const take = () => orderSite(op, leaderOf(other)!, 'SWITCH', String(epoch))
    return (await obstacleTo(op, own, other!, waivers)) ?? { steps: [{ what, take }], result: own }
  }
  const site = await op.carryOut(() => attempt(pairedSite(op)), plan)
  if (op.hasPlanned && !op.dryRun) await awaitFormer(op, site)
  return site
}

/** The active site cannot take the step back, so this is asked before every attempt. */
async function obstacleTo(
  op: Operation,
  own: PairedSite,
  active: Site,
  waivers: Waivers,
): Promise<string | null> {
  if (answeringIn(active).length === 0)
    throw new Refusal(
      `a switch needs the active site, and ${silenceOf(silentIn(active)[0]!)} ` +
        'If that site is gone, see "holdfast site promote"',
    )
  const primary = leaderOf(active)
  if (primary === null) return `the active site has no primary. ${troubleIn(active)}`
  if (!mostVoters(own, follows)) return lackOfFollowers(op, own)
  const skew = waivers.ignoreClocks ? null : clockDifference(active, own)
  if (skew !== null)
    throw new Refusal(`the sites' clocks differ. ${skew} Synchronize them, or add --ignore-clocks`)
  const differences = await differencesOf(op, active, own)
  const verdict = await verdictAsActive(op, own, primary)
  // The active site would stop, and this one could not take over.
  const stop = verdict.problems.find(({ code }) => code === 'no-leader')
  const harm = stop ?? harmIn(verdict)
  const grave = differences.filter(({ isGrave }) => isGrave).map(({ text }) => text)
  const why = [...grave, ...(harm ? [harmText(harm)] : [])].join(', and ')
  if (stop !== undefined || (why !== '' && !waivers.force)) {
    // A change may be on its way.
    if (op.advance(`${grave} ${harm?.code}`)) return why
    throw new Refusal(stop ? harmText(stop) : `${why}; put that right, or add --force`)
  }
  if (op.advance('compared')) {
    for (const { message } of verdict.problems) op.warn(`Warning: ${message}`)
    for (const { text } of differences) op.warn(`Note that ${text}.`)
  }
  return null
}

/** Any voter may win the first election. */
async function verdictAsActive(op: Operation, site: FoundedSite, primary: Server): Promise<Verdict> {
  const [{ record }, servers] = [site, listedIn(site, 'server')]
  const voters = (await examined(op, servers))
    .filter(server => entryOf(votersOf(record), server))
    .map(server => heardOf(server, follows(server)))
  return verdictAfter({
    primary: primary.info!.raw,
    heirs: voters,
    voters,
    replicas: servers.filter(follows).length - 1,
    sentinels: listedIn(site, 'sentinel').map(each => heardOf(each, each.deployment === record.id)),
  })
}

async function awaitFormer(op: Operation, site: PairedSite): Promise<void> {
  const look = async (): Promise<string | null> => {
    const former = await otherSite(op, site)
    const lack = former && lackOfFollowers(op, former)
    return lack && `So far ${siteName(former!.record)} is no standby: ${lack}`
  }
  const failure = await attempt(until(look, { waitMs: FORMER_MS, signal: op.options.signal, gaveUp: String }))
  if (failure !== null) op.warn(failure.message)
}
