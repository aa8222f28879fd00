/**
 * The proxies of a cluster, and what is wrong with them. No record lists them: each node tells of those that
 * have watched it since its start.
 */
import type { HeardProxy } from '../replication/briefing.ts'
import { hostAndPort } from '../replication/remedies.ts'
import { ofCertificate, ofLoad, ofProxies, ofRefusedLogin } from './membership.ts'
import { hostIn, machineByAddress } from './placement.ts'
import type { MemberRow } from './roster.ts'
import type { Problems } from './verdict.ts'

export const addressOfProxy = ({ host, port }: HeardProxy): string => hostAndPort(host, port)

/**
 * Each proxy once, by its latest word to any node. Those that have stopped in good order are left out.
 * @param heard what the nodes tell
 */
export function distinctProxies(heard: readonly HeardProxy[]): HeardProxy[] {
  const sorted = heard.toSorted((a, b) => Number(b.isWatching) - Number(a.isWatching) || a.ageMs - b.ageMs)
  return [...Map.groupBy(sorted, addressOfProxy)]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .flatMap(([, rows]) => {
      const [latest] = rows as [HeardProxy]
      if (!latest.isWatching) return latest.state === 'gone' ? [] : [latest]
      // Two that run may have one address.
      const runs = Map.groupBy(
        rows.filter(({ isWatching }) => isWatching),
        ({ runId }) => runId,
      )
      return [...runs.values()].map(run => run.find(({ login }) => login !== 'current') ?? run[0]!)
    })
}

/** @param servers a proxy at the host of one is on its machine */
export function proxyMembers(proxies: readonly HeardProxy[], servers: readonly MemberRow[]): MemberRow[] {
  return proxies.map(proxy => {
    const { host, isDrained, isWatching, machine, state, url, version, zone } = proxy
    const address = addressOfProxy(proxy)
    const neighbour = servers.find(each => hostIn(each.address) === host)
    return {
      kind: 'proxy',
      address,
      machine: neighbour?.machine ?? machine ?? machineByAddress(address),
      ...(zone && { zone }),
      role: null,
      listed: false,
      drained: isDrained,
      state: !isWatching ? 'down' : state === 'unready' && !isDrained ? state : 'up',
      ...(version && { version: `Holdfast ${version}` }),
      ...(url && { url }),
    }
  })
}

export function* ofShardProxies(proxies: readonly HeardProxy[], takesWrites: boolean): Problems {
  yield* ofProxies({ members: proxyMembers(proxies, []), needs: [] }, takesWrites, 'nodes')
  for (const proxy of proxies.filter(({ isWatching }) => isWatching)) {
    yield* ofLoad(addressOfProxy(proxy), proxy.clients, proxy.capacity)
    yield* ofCertificate(addressOfProxy(proxy), proxy.certificate)
    if (proxy.login === 'refused') yield ofRefusedLogin(addressOfProxy(proxy), 'nodes')
  }
}
