/** The beginning and the end of a pairing. */

import type { Target } from '../../core/connect/target.ts'
import { isConfirmed } from '../../core/deployment/model.ts'
import type { Waivers } from '../../core/operation/handover.ts'
import { type Operation, operate, type Plan } from '../../core/operation/operation.ts'
import { nameOf, Refusal, silenceOf, troubleOf } from '../../core/operation/refusal.ts'
import {
  type FoundedSite,
  isPaired,
  isWaiting,
  leaderOf,
  orderSite,
  ownSite,
  type PairedSite,
  pairedSite,
  silentIn,
  troubleIn,
} from '../../core/sites/pair.ts'
import { STANDING, siteName } from '../../core/sites/words.ts'
import { differencesOf } from './differences.ts'
import { refuseUnlikeSites } from './fitness.ts'
import { lackOfFollowers } from './settle.ts'

/**
 * Makes an empty, founded deployment the standby of another, and waits until it has the data. A deployment
 * that is paired already is left alone whatever its role, and the other site need not answer then.
 * @throws Refusal if the two do not fit, and another Mistake if there is no progress
 */
export function follow(op: Operation, active: Target): Promise<FoundedSite> {
  return operate(active, { ...op.options, seeds: undefined }, async there => {
    const plan = async (site: FoundedSite, hasBegun: boolean): Promise<Plan<FoundedSite> | string> => {
      if (!isPaired(site)) return planOfPairing(op, site, there)
      return (hasBegun && site.role === 'standby' && lackOfFollowers(op, site)) || { steps: [], result: site }
    }
    const site = await op.carryOut(() => ownSite(op), plan)
    if (!op.hasPlanned || op.dryRun) return site
    for (const { text } of await differencesOf(op, await op.until(() => ownSite(there)), site))
      op.warn(`Note that ${text}; each site has its own files.`)
    return site
  })
}

async function planOfPairing(
  here: Operation,
  site: FoundedSite,
  there: Operation,
): Promise<Plan<FoundedSite> | string> {
  const active = await ownSite(there)
  refuseTaken(active, site)
  const names = [site.name, active.name]
  if (names[0] !== names[1])
    throw new Refusal(
      `both sites need one name for the primary, and their sentinels have ${names.join(' and ')}`,
    )
  const isJoined = Boolean(active.pair?.standby)
  if (!isJoined) await refuseUnlikeSites([here, site], [there, active])
  const [silent] = silentIn(site)
  if (silent !== undefined) return silenceOf(silent)
  const leaderless = [site, active].find(each => !isConfirmed(leaderOf(each)))
  if (leaderless) return `${siteName(leaderless.record)} has no primary. ${troubleIn(leaderless)}`
  const primary = leaderOf(active)!
  const take = async (): Promise<string> => {
    if (!isJoined) await orderSite(there, primary, 'JOIN', JSON.stringify(site.record))
    return `${nameOf(primary)} has not reached this site. ${troubleOf(primary)}`
  }
  return { steps: [{ what: `Pair with ${siteName(active.record)}, and copy its data.`, take }], result: site }
}

function refuseTaken({ record, pair, role }: FoundedSite, standby: FoundedSite): void {
  const name = siteName(record)
  if (record.id === standby.record.id)
    throw new Refusal(`both have the deployment-id ${record.id}, and each site needs its own`)
  if (pair === null) return
  if (role !== 'active') throw new Refusal(`only an active site can be followed, and ${name} is ${role}`)
  if (pair.standby !== null && pair.standby.id !== standby.record.id)
    throw new Refusal(
      `${name} has a standby already, with the deployment-id ${pair.standby.id}; ` +
        'if that is gone for good, see "holdfast site detach --help"',
    )
}

/** The target is the active site. */
export function detach(op: Operation, { force }: Waivers): Promise<PairedSite> {
  const plan = (site: PairedSite): Plan<PairedSite> | string => {
    const [{ role, pair }, primary] = [site, leaderOf(site)]
    if (role !== 'active')
      throw new Refusal(`only the active site can detach the other, and this site ${STANDING[role]}`)
    if (pair.standby === null) return { steps: [], result: site }
    if (primary === null) return `this site has no primary. ${troubleIn(site)}`
    if (primary.info!.site?.doubt === 'asking') return `this site does not serve yet. ${troubleOf(primary)}`
    if (!force && isWaiting(primary))
      throw new Refusal(
        'the other site may have been promoted while this one was down, and both would then serve for ' +
          'good; --force detaches it anyway',
      )
    if (!force && primary.info!.site?.following)
      throw new Refusal(
        'the standby still follows; its proxies would stop serving, and it must be emptied before it ' +
          'can be paired again; --force detaches it anyway',
      )
    const what = `Give up ${siteName(pair.standby)} as the standby.`
    return { steps: [{ what, take: () => orderSite(op, primary, 'DETACH') }], result: site }
  }
  return op.carryOut(() => pairedSite(op), plan)
}
