/* The proxies of a deployment. Each reports to every sentinel once a second; nothing of that is saved. */
import {
  type Briefing,
  type ProxyDetails,
  type ProxyLogin,
  type ProxyReport,
  partnerOf,
} from '../../../shared/replication/briefing.ts'
import { hasOwnPrimary } from '../../../shared/replication/sites.ts'
import { isPassive, namesPrimary } from '../site/role.ts'
import { addressKey, allInstances, announced, currentAddress, listed } from '../state.ts'
import { leads } from '../sync-set.ts'
import type { Master, SentinelState } from '../types.ts'
import { isImpostor, isUnfounded, samePlace } from './standing.ts'

const DOWN_MS = 5000
/** A silent proxy that was never listed is shown for this long. */
const KEPT_MS = 300_000
/** In a longer silence we may have missed a clean stop. The journal has `proxy-down` by then. */
const RESTART_MS = 15_000
const PROXIES_MAX = 4096

interface ProxyRow {
  readonly host: string
  readonly port: number
  readonly state: 'ok' | 'unready' | 'drained' | 'down'
  readonly isListed: boolean
  readonly details: ProxyDetails | undefined
  readonly login: ProxyLogin | undefined
  /** Unlike the other details, it outlasts the proxy. */
  readonly machine: string | undefined
  readonly zone: string | undefined
}

interface Report {
  readonly host: string
  readonly port: number
  readonly report: ProxyReport
  readonly details: ProxyDetails | null
  readonly login: () => ProxyLogin
}

export function noteProxy(
  state: SentinelState,
  master: Master,
  { host, port, report, details: given, login }: Report,
  now: number,
): void {
  const key = addressKey(host, port)
  const { proxies, replacedProxies } = master
  const before = proxies.get(key)?.details
  const details = given === null ? before : { ...given, at: now }
  if (given !== null) {
    // Two that run may have one address.
    replacedProxies.delete(given.runId)
    if (before !== undefined && before.runId !== given.runId && now - before.at <= RESTART_MS)
      replacedProxies.set(before.runId, { host, port, at: now })
  }
  const wasListed =
    proxies.get(key)?.wasListed ||
    listed(master, 'proxy').some(each => samePlace(state, each, { host, port }))
  proxies.delete(key)
  if (report !== 'gone')
    proxies.set(key, { host, port, isReady: report === 'ok', wasListed, heardAt: now, details, login })
  for (const map of [proxies, replacedProxies])
    if (map.size > PROXIES_MAX) map.delete(map.keys().next().value!)
}

/** We have a new record. A proxy in it may have made its last report already. */
export function markListedProxies(state: SentinelState, master: Master): void {
  const entries = listed(master, 'proxy')
  for (const [key, proxy] of master.proxies) {
    if (entries.some(each => samePlace(state, each, proxy)))
      master.proxies.set(key, { ...proxy, wasListed: true })
  }
}

/** The listed ones first. */
export function proxiesOf(state: SentinelState, master: Master, now: number): ProxyRow[] {
  const heard = [...master.proxies.values()].filter(
    ({ heardAt, wasListed }) => now - heardAt <= (wasListed ? DOWN_MS : KEPT_MS),
  )
  const entries = listed(master, 'proxy')
  const stateOf = (proxy: (typeof heard)[number] | undefined, isDrained = false): ProxyRow['state'] => {
    if (proxy === undefined || now - proxy.heardAt > DOWN_MS) return 'down'
    return proxy.isReady ? 'ok' : isDrained ? 'drained' : 'unready'
  }
  const detailsOf = (proxy: (typeof heard)[number] | undefined): ProxyRow['details'] =>
    proxy?.details && now - proxy.details.at <= DOWN_MS ? proxy.details : undefined
  const others = heard.filter(proxy => !entries.some(entry => samePlace(state, entry, proxy)))
  others.sort((a, b) => Number(a.host > b.host) - Number(a.host < b.host) || a.port - b.port)
  return [
    ...entries.map(({ host, port, drained }): ProxyRow => {
      const proxy = heard.findLast(each => samePlace(state, each, { host, port }))
      const last = proxy ?? master.proxies.values().find(each => samePlace(state, each, { host, port }))
      return {
        host,
        port,
        state: stateOf(proxy, drained),
        isListed: true,
        details: detailsOf(proxy),
        login: proxy?.login(),
        machine: last?.details?.machine,
        zone: last?.details?.zone,
      }
    }),
    ...others.map(proxy => ({
      host: proxy.host,
      port: proxy.port,
      state: stateOf(proxy),
      isListed: false,
      details: detailsOf(proxy),
      login: proxy.login(),
      machine: proxy.details?.machine,
      zone: proxy.details?.zone,
    })),
  ]
}

/** Those that are down, and have not said that they stop. */
export function silentProxies(state: SentinelState, master: Master, now: number): ProxyRow[] {
  const silent = [...master.proxies.values()].filter(({ heardAt }) => now - heardAt > DOWN_MS)
  if (silent.length === 0) return []
  return proxiesOf(state, master, now).filter(
    row => row.state === 'down' && (!row.isListed || silent.some(each => samePlace(state, each, row))),
  )
}

/** Names and values, as in SENTINEL PROXIES. */
export function proxyFields(row: ProxyRow): string[] {
  const { host, port, state, isListed, details, login, machine, zone } = row
  const load = details ? ['clients', `${details.clients}`, 'capacity', `${details.capacity}`] : []
  const standing = login && state !== 'down' ? ['login', login] : []
  const about = (['version', 'url', 'certificate'] as const).flatMap(name =>
    details?.[name] ? [name, details[name]] : [],
  )
  return [
    'ip',
    host,
    'port',
    `${port}`,
    'state',
    state,
    'listed',
    isListed ? '1' : '0',
    ...load,
    ...standing,
    ...about,
    ...(machine ? ['machine', machine] : []),
    ...(zone ? ['zone', zone] : []),
  ]
}

/** What the proxy at that address is told. */
export function briefingFor(state: SentinelState, master: Master, host: string, port: number): Briefing {
  const { record } = master
  const sentinels = [...master.sentinels.values()].map(peer => ({
    host: announced(state, peer.host),
    port: peer.port,
    id: peer.runId,
  }))
  const ownHost =
    state.announceIp || allInstances(master).find(each => each.localAddress !== '')?.localAddress
  if (ownHost && !master.isUnlisted)
    sentinels.push({ host: ownHost, port: state.announcePort || state.port, id: state.myid })
  return {
    id: state.myid,
    generation: record?.generation ?? 0,
    version: record?.version ?? 0,
    vouches: vouches(state, master),
    leads: !master.primary.sdown && leads(master, master.primary, master.primary.infoRefresh),
    drained: listed(master, 'proxy').some(each => each.drained && samePlace(state, each, { host, port })),
    sentinels,
    site: siteBriefing(master),
    takesDetails: true,
  }
}

function vouches(state: SentinelState, master: Master): boolean {
  if (isPassive(master)) return namesPrimary(state, master)
  const primary = currentAddress(master)
  return primary.info === ''
    ? master.record !== null
    : !isUnfounded(primary) && !isImpostor(state, master, primary)
}

function siteBriefing({ site, deploymentId, primary }: Master): Briefing['site'] {
  if (site === null) return undefined
  const { id, epoch, charter } = site.record
  const partner = partnerOf(site.record, deploymentId)
  const halt = site.role === 'detached' ? site.role : primary.site?.isWaiting ? 'waiting' : undefined
  return { id, epoch, origin: charter.origin, isActive: hasOwnPrimary(site.role), partner, halt }
}
