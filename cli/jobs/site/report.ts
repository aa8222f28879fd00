/** `holdfast site status`: both sites, as their servers see themselves. */
import { roughly } from '../../../shared/health/words.ts'
import { isForced, type SiteRole } from '../../../shared/replication/sites.ts'
import {
  failureOf,
  isSyncing,
  listedIn,
  type Member,
  type Site,
  serves,
} from '../../core/deployment/model.ts'
import { sentence } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { addressText } from '../../core/io/address.ts'
import type { Operation } from '../../core/operation/operation.ts'
import { troubleOf } from '../../core/operation/refusal.ts'
import { commandLine } from '../../core/output/hints.ts'
import { size, table } from '../../core/output/output.ts'
import {
  answeringIn,
  type FoundedSite,
  follows,
  isPaired,
  isWaiting,
  leaderOf,
  otherSite,
  ownSite,
  silentIn,
  troubleIn,
} from '../../core/sites/pair.ts'
import { STANDING, sentinelsOf } from '../../core/sites/words.ts'
import { clockDifference, differencesOf } from './differences.ts'
import { expectSentinels } from './target.ts'

interface Listed {
  readonly id: string
  /** Null if no server tells. */
  readonly role: SiteRole | null
  readonly sentinels: string
  readonly servers: readonly { address: string; state: string; lostWrites: string | null }[]
}

interface Report {
  readonly epoch: number
  /** The target comes first. */
  readonly sites: readonly Listed[]
  readonly lag: { readonly seconds: number; readonly bytes: number } | null
  readonly problems: readonly string[]
  readonly notes: readonly string[]
}

export async function reportOf(op: Operation): Promise<Report> {
  await expectSentinels(op)
  const own = await ownSite(op, { follows: 'servers' })
  if (!isPaired(own)) throw new Mistake('This deployment has no second site; see "holdfast site --help".')
  const other = own.role === 'detached' ? null : await otherSite(op, own)
  const sites = other === null ? [own] : [own, other]
  const [active, standby] = ['active', 'standby'].map(role => sites.find(each => each.role === role))
  const differences = active && standby ? await differencesOf(op, active, standby) : []
  const skew = active && standby && clockDifference(active, standby)
  const told = (grave: boolean): string[] =>
    differences.filter(({ isGrave }) => isGrave === grave).map(({ text }) => `T${text.slice(1)}.`)
  const lag = (leaderOf(active) ?? (standby && answeringIn(standby)[0]))?.info?.site?.lag
  return {
    epoch: own.pair.epoch,
    sites: sites.map(listed),
    lag:
      other !== null && sites.every(({ role }) => role !== 'deposed') && lag && lag.seconds >= 0 ? lag : null,
    problems: [
      ...(other !== null && sites.every(site => site.role === 'active' && serves(leaderOf(site)))
        ? [RIVALS]
        : []),
      ...sites.flatMap(site => problemsOf(site, site === own)),
      ...told(true),
      ...(skew ? [skew] : []),
    ],
    notes: [...told(false), ...sites.filter(isAfterLoss).flatMap(lostWritesIn)],
  }
}

/** Once the operator has switched again, the files are old news. */
function isAfterLoss({ pair, role }: Site): boolean {
  return role === 'deposed' || (pair !== null && isForced(pair))
}

const RIVALS =
  'Both sites confirm writes, because they do not reach each other; stop the one that was replaced.'

function listed(site: FoundedSite): Listed {
  const { record, role } = site
  return {
    id: record.id,
    role,
    sentinels: sentinelsOf(record),
    servers: listedIn(site, 'server').map(server => ({
      address: addressText(server),
      state: stateOf(server),
      lostWrites: lostWritesOf(server),
    })),
  }
}

function stateOf({ info }: Member): string {
  if (info === null) return 'down'
  if (info.quorum?.isLeader) return 'primary'
  if (isSyncing({ info })) return 'loading'
  if (info.site?.role === 'deposed') return 'deposed'
  if (!info.link?.isUp) return 'unlinked'
  return follows({ info }) ? 'following' : 'replica'
}

function lostWritesOf({ info }: Member): string | null {
  return info?.site?.lostWrites ?? null
}

function problemsOf(site: Site, isOwn: boolean): string[] {
  const name = isOwn ? 'This site' : 'The other site'
  const [{ role }, primary, trouble] = [site, leaderOf(site), troubleIn(site)]
  if (answeringIn(site).length === 0)
    return [`${name} does not answer. ${failureOf(silentIn(site)[0]!)!.message}`]
  if (role === null) return [`${name} has not heard that it is paired.`]
  if (role === 'deposed' && !isOwn)
    return [sentence(`${name} has stopped; aim "site rejoin" at it to make it the standby. ${trouble}`)]
  if (role === 'sealed' && isOwn && primary !== null) return [`${name} ${STANDING.sealed}.`]
  if (role !== 'active' && role !== 'standby')
    return [sentence(`${name} ${isOwn ? STANDING[role] : STANDING[role].split(/[,;]/)[0]}. ${trouble}`)]
  if (role === 'active' && primary === null) return [sentence(`${name} has no primary. ${trouble}`)]
  if (isWaiting(primary)) return [sentence(`${name} serves nothing. ${troubleOf(primary!)}`)]
  return listedIn(site, 'server')
    .filter(server => !['primary', 'replica', 'following'].includes(stateOf(server)))
    .map(server => sentence(`${addressText(server)} is ${stateOf(server)}. ${troubleOf(server)}`))
}

export function lostWritesIn(site: Site): string[] {
  const keepers = answeringIn(site).filter(lostWritesOf)
  if (keepers.length === 0) return []
  const read = ['site', 'lost', lostWritesOf(keepers[0]!)!]
  return [
    'The writes that the promoted site did not have are kept on the machines of these servers:',
    ...table(keepers.map(server => ['', addressText(server), lostWritesOf(server)!])),
    'Take the largest .resp file. If a name ends differently, compare that file: it may have other writes.',
    'To read one, and to replay it on the active site:',
    `  ${commandLine(read)}`,
    `  ${commandLine([...read, '--replay'])}`,
  ]
}

export function reportLines({ epoch, sites, lag, problems, notes }: Report): string[] {
  const lagging = lag ? ` The standby lags by ${roughly(lag.seconds)} and ${size(lag.bytes)}.` : ''
  return [
    ...sites.flatMap(({ id, role, sentinels, servers }, at) => [
      `${at === 0 ? 'This' : 'The other'} site: ${role ?? 'unknown'} (deployment-id ${id})`,
      ...table([['', 'sentinels', sentinels], ...servers.map(({ address, state }) => ['', state, address])]),
    ]),
    `Site epoch ${epoch}.${lagging}`,
    ...(sites.length === 1 && sites[0]!.role === 'active' ? ['It has no standby.'] : []),
    ...notes,
    ...problems,
  ]
}
