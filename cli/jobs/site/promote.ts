/** A forced promotion, and the return of the site that it has deposed. */
import { roughly } from '../../../shared/health/words.ts'
import { hasOwnPrimary } from '../../../shared/replication/sites.ts'
import { answers, entryOf, isStarting, type Member, type Server } from '../../core/deployment/model.ts'
import { timeText } from '../../core/flags/times.ts'
import { wallMs } from '../../core/io/ports.ts'
import type { Waivers } from '../../core/operation/handover.ts'
import { type Operation, operate, type Plan } from '../../core/operation/operation.ts'
import { nameOf, Refusal, troubleOf } from '../../core/operation/refusal.ts'
import {
  answeringIn,
  denialIn,
  isWaiting,
  lackOfNews,
  leaderOf,
  mostVoters,
  orderSite,
  otherSite,
  type PairedSite,
  pairedSite,
} from '../../core/sites/pair.ts'
import { STANDING, siteName } from '../../core/sites/words.ts'
import { loadingOf } from '../members/enlist.ts'
import { isVoter } from '../members/steps.ts'
import { clockDifference } from './differences.ts'
import { lackOfFollowers, lackOfService } from './settle.ts'

/** The other site is probably gone, and applications are waiting. */
const GLANCE_MS = 1000
/** The site was found serving, so this run promotes nothing. */
const NO_EPOCH = -1

export interface Consent extends Waivers {
  readonly minority?: boolean | undefined
}

export function promote(op: Operation, { force, minority }: Consent): Promise<PairedSite> {
  /** The one whose end the user has accepted. */
  let epoch: number | undefined
  const check = async (site: PairedSite): Promise<string[]> => {
    await assess(op, site)
    if (!mostVoters(site, answers)) {
      if (!minority)
        throw new Refusal(
          'most voters of this site do not answer, and may have later writes; start them, or add --minority',
        )
      op.warn('Warning: until the others return, only the voters that answer will have new writes.')
    }
    if (!force && !op.dryRun)
      throw new Refusal('a promotion may lose confirmed writes; add --force to accept that')
    return []
  }
  const plan = (site: PairedSite): Plan<PairedSite> | string => {
    const primary = leaderOf(site)
    if (site.role === 'active' && !isWaiting(primary)) {
      if (primary !== null && !primary.info!.site?.doubt) epoch ??= NO_EPOCH
      return lackOfService(site) ?? { steps: [], result: site }
    }
    epoch ??= site.pair.epoch
    if (epoch === NO_EPOCH || (site.pair.epoch !== epoch && site.role !== 'candidate'))
      throw new Refusal('somebody else has switched or promoted meanwhile; see "holdfast site status"')
    // A server that loads its files takes no part, although it may have the latest writes. A full sync from a
    // site that is gone is not worth waiting for.
    const late = answeringIn(site).find(
      each => isStarting(each) && isVoter(entryOf(site.record.members, each)),
    )
    if (late !== undefined && !mostVoters(site, each => !isStarting(each))) return loadingOf(op, late)!
    const server = hasOwnPrimary(site.role) ? primary : bestOf(site)
    const words = ['PROMOTE', String(epoch), ...(minority ? ['MINORITY'] : [])]
    const take = async (): Promise<string | null> => {
      if (server !== null) await op.order('promote', () => orderSite(op, server, ...words))
      return lackOfService(site)
    }
    return {
      steps: [{ what: 'Make this site the active one.', take }],
      result: site,
      check: () => check(site),
    }
  }
  return op.carryOut(() => pairedSite(op), plan)
}

/** Tells what the promotion would cost. */
async function assess(op: Operation, site: PairedSite): Promise<void> {
  const { hasData, lastWriteMs: atMs = 0, primary: heard } = bestOf(site).info!.site ?? {}
  if (hasData === false) throw new Refusal('no voter of this site that answers has a copy of the data yet')
  const age = roughly(Math.max(0, Math.round((wallMs() - atMs) / 1000)))
  op.tell(
    atMs > 0
      ? `The last write that this site has is ${age} old (${timeText(atMs)}).`
      : 'The time of the last write that this site has is not known.',
  )
  if (site.role === 'detached') return
  op.tell('Whatever the other site has confirmed since then will be missing.')
  const other = await operate({ ...op.target, timeoutMs: GLANCE_MS }, {}, hasty => otherSite(hasty, site))
  if (other === null) return
  const skew = clockDifference(other, site)
  if (skew !== null) op.warn(`Warning: the sites' clocks differ. ${skew}`)
  const name = siteName(other.record)
  const way = site.role === 'deposed' ? 'After "holdfast site rejoin", a switch' : '"holdfast site switch"'
  const denial = denialIn(other)
  if (denial !== undefined) op.warn(`Warning: ${name} still runs, and may serve. ${denial.message}`)
  else if (answeringIn(other).length > 0)
    op.warn(`Warning: ${name} still answers.${leaderOf(other) ? ` ${way} would lose nothing.` : ''}`)
  else if (heard && !hasOwnPrimary(site.role))
    op.warn(`Warning: ${name} does not answer here, but this site has heard its primary lately.`)
  else op.tell(`If ${name} is only cut off, it goes on confirming writes until it hears of this.`)
}

/** The voter with the latest data. */
function bestOf(site: PairedSite): Server {
  const signsOf = (server: Member): number[] => {
    const { hasData = false, dataRank = [0, 0, 0] } = server.info!.site ?? {}
    const votes = isVoter(entryOf(site.record.members, server))
    return [votes, hasData, ...dataRank, server.info!.offset].map(Number)
  }
  return answeringIn(site)
    .map(server => ({ server, signs: signsOf(server) }))
    .sort((a, b) => b.signs.map((sign, at) => sign - a.signs[at]!).find(Boolean) ?? 0)[0]!.server
}

export function rejoin(op: Operation): Promise<PairedSite> {
  const plan = async (site: PairedSite, hasBegun: boolean): Promise<Plan<PairedSite> | string> => {
    const lack = lackOfNews(site, await otherSite(op, site))
    if (lack !== null) return lack
    const deposed = answeringIn(site).filter(({ info }) => info!.site?.role === 'deposed')
    // A server that was down may return deposed when its site is active again.
    const isActive = site.role === 'active' && (hasBegun || deposed.length > 0)
    if (site.role !== 'deposed' && site.role !== 'standby' && !isActive)
      throw new Refusal(`this site ${STANDING[site.role]}`)
    const steps = deposed.map(server => ({
      what: `Let ${nameOf(server)} save the writes that only it has, and follow the active primary.`,
      take: () =>
        orderSite(op, server, 'REJOIN').then(() => `${nameOf(server)} is deposed. ${troubleOf(server)}`),
    }))
    return {
      steps,
      result: site,
      settle: () => (isActive || steps.length > 0 ? null : lackOfFollowers(op, site)),
    }
  }
  return op.carryOut(() => pairedSite(op), plan)
}
