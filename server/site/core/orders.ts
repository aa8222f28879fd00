/**
 * The SITE commands of an operator. Each makes at most one change, and may be repeated; `decide` takes all
 * further steps. A command names the site epoch that its sender has seen, so one that arrives late is
 * refused.
 */

import { type DeploymentRecord, votersOf } from '../../../shared/replication/deployment.ts'
import { recordOfSite, type SiteRecord } from '../../../shared/replication/sites.ts'
import { flawOf, isAmong } from '../../deployment/changes.ts'
import type { Bid, SiteState } from '../../quorum/core/site-state.ts'
import { BID_MS, enter, foundersOf, mayEnter } from './bids.ts'
import { charterOf, overrule, withPresent } from './decide.ts'
import { type Action, compareRanks, type Facts, latestOf, rankOf, serversOf } from './facts.ts'
import { roleIn } from './learning.ts'

/** An error reply, the action to take, or null if the command has had its effect already. */
export type Outcome = string | Action | null

const UNPAIRED = 'ERR this deployment has no second site'
const KEEPING = 'TRYAGAIN this server has not yet saved the writes that only it has'
/** Writes stop until the standby has caught up, so a switch begins only if that is near. */
const SWITCH_LAG_MS = 1000

function refuseChange(facts: Facts): string | null {
  const { isCommitted, isLeader, mayAppend, state } = facts
  const record = latestOf(facts)
  if (state !== undefined && state.role !== 'active') return `ERR this site is not active, but ${state.role}`
  if (!isLeader) return 'TRYAGAIN this server is not the primary, or has no quorum'
  if (record?.seal !== undefined) return 'ERR this site is sealed for a switch'
  if (record !== null && !isCommitted) return 'TRYAGAIN the last change of the sites is not confirmed yet'
  return mayAppend ? null : 'TRYAGAIN this server takes no writes now'
}

function change(record: SiteRecord, changes: Partial<SiteRecord>): Action {
  return { type: 'log', record: { ...record, ...changes, version: record.version + 1 } }
}

function otherEpoch({ epoch }: SiteRecord): string {
  return `ERR the sites have changed meanwhile, and are in epoch ${epoch}`
}

/**
 * SITE JOIN: pairs this site with a standby, or updates the standby's members. Here and below, `fresh` is a
 * new random ID.
 */
export function join(facts: Facts, standby: DeploymentRecord, fresh: string): Outcome {
  const { deployment: active, site } = facts
  const flaw = standby.id === site ? "it has this site's deployment-id" : flawOf(standby)
  const refusal = flaw === null ? refuseChange(facts) : `ERR the standby's record is refused: ${flaw}`
  if (refusal !== null) return refusal
  if (active === null) return "TRYAGAIN the deployment's record is not confirmed yet"
  const record = latestOf(facts)
  const charter = charterOf(facts)
  if (record === null)
    return { type: 'log', record: { id: fresh, epoch: 1, version: 1, charter, active, standby } }
  const last = record.standby
  if (last === null) {
    // A site epoch belongs to one sync set. If this site was founded again since the detach, it needs a new
    // one.
    const epoch = record.epoch + Number(charter.origin !== record.charter.origin)
    return change(record, { active, standby, charter, epoch, pairings: (record.pairings ?? 0) + 1 })
  }
  if (last.id !== standby.id)
    return `ERR this site has the standby ${last.id}: "holdfast site detach" ends that`
  const places = ({ members }: DeploymentRecord): string =>
    JSON.stringify(members.map(({ id: _, ...place }) => Object.entries(place).sort()))
  if (standby.generation === last.generation && standby.version === last.version + 1)
    return change(record, { standby })
  return places(standby) === places(last)
    ? null
    : `TRYAGAIN the standby's record is at version ${last.version}`
}

export function detach(facts: Facts): Outcome {
  const record = latestOf(facts)
  if (record === null) return UNPAIRED
  return refuseChange(facts) ?? (record.standby === null ? null : change(record, { standby: null }))
}

/**
 * SITE SWITCH: logs the seal. This site then stops serving, and the standby takes over when it gets there.
 */
export function seal(facts: Facts, epoch: number, lagMs: number, fresh: string): Outcome {
  const record = latestOf(facts)
  if (!record?.standby) return UNPAIRED
  if (epoch !== record.epoch) return otherEpoch(record)
  if (record.seal !== undefined) return null
  const refusal = refuseChange(facts)
  if (refusal !== null) return refusal
  const [following, { length }] = [followersOf(facts, record), votersOf(record.standby)]
  if (2 * following <= length) return `TRYAGAIN only ${following} of the standby's ${length} voters follow`
  if (lagMs > SWITCH_LAG_MS) return `TRYAGAIN the standby is ${Math.ceil(lagMs)} ms behind`
  const charter = charterOf(facts)
  return change(record, { charter, seal: { ...charter, origin: fresh, generation: charter.generation + 1 } })
}

/** How many voters of the standby, besides this server, replicate from the active site. */
export function followersOf(facts: Facts, { epoch, standby }: SiteRecord): number {
  if (standby === null) return 0
  return serversOf(facts, standby.id).filter(
    ({ from, isLinkUp, rank, role }) =>
      role === 'standby' && isLinkUp && rank[0] === epoch && isAmong(votersOf(standby), from),
  ).length
}

/** SITE REJOIN: a deposed server becomes a standby, once its lost writes are in their file. */
export function rejoin({ site, state }: Facts): Outcome {
  if (state === undefined) return UNPAIRED
  if (state.role !== 'deposed') return null
  if (state.lost === undefined) return KEEPING
  return { type: 'leave', state: { ...state, role: roleIn(state.record, site) } }
}

/**
 * SITE PROMOTE. A site that is not active makes a forced bid. An active one that is sealed, or cannot learn
 * whether the other was promoted, goes on by force.
 */
export function promote(facts: Facts, epoch: number, takesMinority: boolean, fresh: string): Outcome {
  const { isLeader, isSure, mayAppend, state } = facts
  if (state === undefined) return UNPAIRED
  const record = state.role === 'active' ? latestOf(facts)! : state.record
  if (state.role === 'active' && record.seal === undefined && (isSure || record.standby === null)) return null
  if (epoch !== record.epoch) return otherEpoch(record)
  if (state.role !== 'active') return force(facts, state, takesMinority, fresh)
  if (!isLeader) return 'TRYAGAIN this server is not the primary, or has no quorum'
  if (!mayAppend && record.seal === undefined) return 'TRYAGAIN this server takes no writes now'
  return overrule(facts, record, { ...charterOf(facts), ticket: fresh })
}

function force(facts: Facts, state: SiteState, takesMinority: boolean, fresh: string): Outcome {
  const { deployment, self, site } = facts
  const { record } = state
  if (deployment === null && state.bid !== undefined)
    return 'TRYAGAIN this server is elected, and waits until most voters have its data'
  if (deployment === null) return 'ERR this server has no record of its deployment'
  const peers = serversOf(facts, site).filter(({ role }) => role !== 'active')
  const up = [{ from: self, rank: rankOf(facts) }, ...peers]
  const present = up.map(({ from }) => from)
  const upAmong = (members: Bid['members']): typeof up => up.filter(({ from }) => isAmong(members, from))
  const mayWin = ({ members, rank }: Bid): boolean =>
    2 * upAmong(members).length > members.length &&
    upAmong(members).some(each => compareRanks(each.rank, rank) >= 0)
  // A repeated command leaves a bid alone that may still win. But its members may have entered another bid,
  // or lost their votes in a loss of power; so one that has had no election for a while is replaced.
  const isStuck = facts.roleMs > BID_MS && !facts.isBacking
  if (state.bid !== undefined && mayWin(state.bid) && !isStuck) return null

  const active = withPresent(deployment, present)
  const voters = foundersOf(active)
  const { length } = upAmong(voters)
  const hasMajority = 2 * length > voters.length
  // A bid without a majority would wait, and could win days later, when the missing voters return.
  if (!hasMajority && !takesMinority)
    return `TRYAGAIN only ${length} of this site's ${voters.length} voters are up`
  const rank = upAmong(voters)
    .map(each => each.rank)
    .sort(compareRanks)
    .at(-1)
  if (rank === undefined || rank[0] === 0) return "ERR no voter that is up has the active site's data"

  // The new epoch must exceed that of every bid that we know, and the one that a seal has reserved.
  const rivals = [state, ...peers].map(({ bid }) => bid?.record.epoch ?? 0)
  const epoch = Math.max(record.epoch + (record.seal === undefined ? 0 : 1), ...rivals) + 1
  const generation = record.charter.generation + epoch - record.epoch
  const isPaired = recordOfSite(record, site) !== undefined
  const other = record.active.id === site ? record.standby : record.active
  const next: SiteRecord = {
    ...record,
    id: isPaired ? record.id : fresh,
    epoch,
    version: record.version + 1,
    charter: { ...record.charter, origin: fresh, ticket: fresh, generation },
    active,
    standby: isPaired ? other : null,
    seal: undefined,
    forced: { epoch, site, branches: '' },
  }
  const bid = { record: next, rank, members: voters.filter(each => hasMajority || isAmong(present, each)) }
  return mayEnter(state, bid) ? enter(facts, bid) : KEEPING
}
