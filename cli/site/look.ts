/**
 * What the servers of a site say now. Only a site's record leads to its servers, so that a look at one site
 * never waits for the other.
 */
import { type DeploymentRecord, membersOf, votersOf } from '../../shared/replication/deployment.ts'
import type { SiteRecord, SiteRole } from '../../shared/replication/sites.ts'
import { silenceOf } from '../members/enlist.ts'
import type { Errand } from '../members/errand.ts'
import { latestIn, question, type Seen } from '../members/look.ts'
import { entryOf, Refusal } from '../members/venue.ts'
import { Mistake } from '../mistake.ts'
import { addressText } from '../tools/connect/address.ts'
import type { Fields } from '../tools/connect/fields.ts'
import { Refused } from '../tools/failure.ts'
import { type Standing, standingOf } from './standing.ts'

export interface Site extends Standing {
  readonly record: DeploymentRecord
  /** All that are listed. One of another deployment counts as silent. */
  readonly servers: readonly Seen[]
  readonly answering: readonly Seen[]
  /** The leader of its sync set. */
  readonly primary: Seen | null
}

export interface PairedSite extends Site {
  readonly pair: SiteRecord
  readonly role: SiteRole
}

/** The site of the venue's seeds. At least one of its servers has answered. */
export async function ownSite(errand: Errand): Promise<Site> {
  const seeds = await Promise.all(errand.venue.seeds.map(seed => question(errand, seed)))
  const record = latestIn(seeds)
  if (record === null) throw lackOfRecord(seeds)
  const site = await siteOf(errand, record)
  if (site.answering.length > 0) return site
  const denial = site.servers.find(({ failure }) => failure instanceof Refused)?.failure
  throw denial ? new Refusal(denial.message.replace(/\.$/, '')) : new Mistake(silenceOf(site.servers[0]!))
}

function lackOfRecord(seeds: readonly Seen[]): Mistake {
  const seed = seeds.find(({ fields }) => fields !== null)
  if (seed === undefined) return new Mistake(silenceOf(seeds[0]!))
  const where = addressText(seed)
  if (seed.isOutdated)
    return new Refusal(`${where} is Redis, Valkey or an earlier Holdfast; upgrade it first`)
  const why = `the deployment at ${where} has no record of its members; see "holdfast members found --help"`
  return seed.deployment === undefined ? new Refusal(why) : new Mistake(why)
}

export async function pairedSite(errand: Errand): Promise<PairedSite> {
  const site = await ownSite(errand)
  if (isPaired(site)) return site
  throw new Refusal('this deployment has no second site; see "holdfast site follow --help"')
}

export function isPaired(site: Site): site is PairedSite {
  return site.pair !== null
}

/** Null if the standby was detached. */
export async function otherSite(errand: Errand, { pair, record }: PairedSite): Promise<Site | null> {
  const other = pair.active.id === record.id ? pair.standby : pair.active
  return other && siteOf(errand, other)
}

export async function siteOf(errand: Errand, known: DeploymentRecord): Promise<Site> {
  const asked = await Promise.all(membersOf(known, 'server').map(server => question(errand, server)))
  const servers = asked.map((seen): Seen => {
    if ((seen.deployment ?? known.id) === known.id) return seen
    const failure = new Mistake(`It belongs to the deployment ${seen.deployment} now.`)
    return { ...seen, fields: null, record: null, failure }
  })
  const answering = servers.filter(({ fields }) => fields !== null)
  const record = latestIn([{ record: known }, ...answering.filter(each => each.record?.id === known.id)])!
  if (record !== known) return siteOf(errand, record)
  const leaders = answering.filter(({ fields }) => fields!.quorum_state === 'leader')
  return {
    record,
    servers,
    answering,
    ...standingOf(answering.map(({ fields }) => fields)),
    primary: leaders[0] ?? null,
  }
}

export function follows({ fields }: Pick<Seen, 'fields'>): boolean {
  return fields?.site_role === 'standby' && fields.master_link_status === 'up'
}

export function mostVoters({ record, answering }: Site, are: (server: Seen) => boolean): boolean {
  const voters = votersOf(record)
  return 2 * answering.filter(server => entryOf(voters, server) && are(server)).length > voters.length
}

/** Sentences, or ''. */
export function troubleOf(...servers: readonly Seen[]): string {
  const trouble = servers.map(({ fields }) => toldIn(fields ?? {})).find(Boolean)
  return trouble ? `It says: ${trouble}` : ''
}

function toldIn({ quorum_trouble: ofQuorum = '', site_trouble: ofSite = '' }: Fields): string {
  if (ofQuorum.includes(ofSite)) return ofQuorum
  return ofQuorum === '' ? ofSite : `${ofSite}. Also, ${ofQuorum}`
}
