/** A site and its partner, as the jobs on sites survey them and give them orders. */
import { type DeploymentRecord, votersOf } from '../../../shared/replication/deployment.ts'
import { compareEpochs, type SiteRecord, type SiteRole } from '../../../shared/replication/sites.ts'
import {
  answers,
  entryOf,
  failureOf,
  listedIn,
  type Member,
  type Server,
  type Shard,
  type Site,
} from '../deployment/model.ts'
import { type Scope, surveyOtherSite } from '../deployment/survey.ts'
import { Refused } from '../errors/failure.ts'
import { Mistake } from '../errors/mistake.ts'
import { addressText } from '../io/address.ts'
import type { Operation } from '../operation/operation.ts'
import { nameOf, Refusal, silenceOf, troubleOf } from '../operation/refusal.ts'

export interface FoundedSite extends Site {
  readonly record: DeploymentRecord
}

export interface PairedSite extends FoundedSite {
  readonly pair: SiteRecord
  readonly role: SiteRole
}

/** The target. At least one of its servers has answered. */
export async function ownSite(op: Operation, scope?: Scope): Promise<FoundedSite> {
  const site = await op.site(scope)
  if (site.record === null) throw lackOfRecord([...site.sentinels, ...site.servers])
  if (answeringIn(site).length > 0) return site as FoundedSite
  const denial = denialIn(site)
  throw denial ? new Refusal(denial.message) : new Mistake(silenceOf(silentIn(site)[0]!))
}

function lackOfRecord(seeds: readonly Member[]): Mistake {
  const seed = seeds.find(answers)
  if (seed === undefined) return new Mistake(silenceOf(seeds[0]!))
  const where = addressText(seed)
  if (seed.isOutdated) return new Refusal(`${where} is Redis or Valkey; upgrade it first`)
  const why = `the deployment at ${where} has no record of its members; see "holdfast members found --help"`
  return seed.deployment === undefined ? new Refusal(why) : new Mistake(why)
}

export async function pairedSite(op: Operation): Promise<PairedSite> {
  const site = await ownSite(op)
  if (isPaired(site)) return site
  throw new Refusal('this deployment has no second site; see "holdfast site follow --help"')
}

export function isPaired(shard: Shard): shard is PairedSite {
  return 'pair' in shard && shard.pair !== null && shard.record !== null
}

/** Its servers. Null if the standby was detached. */
export function otherSite(op: Operation, own: PairedSite): Promise<FoundedSite | null> {
  return surveyOtherSite(op.connections, own, { follows: 'servers' }) as Promise<FoundedSite | null>
}

/** Null unless the other site knows of a later epoch. */
export function lackOfNews(own: PairedSite, other: Site | null): string | null {
  if (other?.pair?.id !== own.pair.id || compareEpochs(other.pair, own.pair) <= 0) return null
  return `this site has not heard that the other has taken over. ${troubleIn(own)}`
}

export const answeringIn = (site: Site): Server[] => listedIn(site, 'server').filter(answers)
export const silentIn = (site: Site): Server[] => listedIn(site, 'server').filter(each => !answers(each))
export const troubleIn = (site: Site): string => answeringIn(site).map(troubleOf).find(Boolean) ?? ''

export function denialIn(site: Site): Mistake | undefined {
  return silentIn(site)
    .map(failureOf)
    .find(failure => failure instanceof Refused)
}

/** Of its sync set. */
export function leaderOf(site: Site | null | undefined): Server | null {
  return (site && answeringIn(site).find(({ info }) => info!.quorum?.isLeader)) ?? null
}

/** Whether it is a primary that has restarted with its site, and cannot tell if it may serve. */
export function isWaiting(server: Member | null): boolean {
  return server?.info?.site?.doubt === 'unanswered'
}

export function follows({ info }: Pick<Member, 'info'>): boolean {
  return info?.site?.role === 'standby' && info.link?.isUp === true
}

export function mostVoters(site: FoundedSite, are: (server: Server) => boolean): boolean {
  const voters = votersOf(site.record)
  return 2 * answeringIn(site).filter(server => entryOf(voters, server) && are(server)).length > voters.length
}

/**
 * Sends a subcommand of SITE.
 * @throws Refusal if repeating it would not help, and another Mistake if it may
 */
export async function orderSite(op: Operation, server: Server, ...words: string[]): Promise<void> {
  const error = await op.errorOf(server, 'SITE', ...words)
  if (error === null) return
  const why = `${nameOf(server)} says: ${error.replace(/^(ERR|TRYAGAIN) |\.$/g, '')}`
  // After a failover or a change of the epoch, the next survey decides.
  const isFinal = /^(ERR|NOPERM)/.test(error) && !op.advance(why)
  throw isFinal ? new Refusal(why) : new Mistake(why)
}
