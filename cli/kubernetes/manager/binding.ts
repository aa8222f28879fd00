/** The keys of the binding Secret. */
import { upperCase } from '../../../shared/bytes/ascii.ts'
import type { Peer } from '../../../shared/io/net/conversation.ts'
import type { State } from '../state/state.ts'
import type { Wish } from './wish.ts'

/** The keys that a release can lose. */
const OF_SENTINELS = [
  'replicaHost',
  'replicaPort',
  'sentinelHost',
  'sentinelPort',
  'sentinels',
  'primaryName',
]

/**
 * Null for a key that it must not have.
 * @param given the keys that follow from the values alone
 */
export function bindingOf(
  wish: Wish,
  state: State,
  given?: Readonly<Record<string, string>>,
): Record<string, string | null> {
  const { password, hasTls, certificate, usesProxy } = state
  const login = password === '' ? '' : `default:${escaped(password)}@`
  const uriOf = ({ host, port }: Peer): string => `${hasTls ? 'rediss' : 'redis'}://${login}${host}:${port}`
  const entry = (usesProxy && state.proxyService) || wish.direct
  return {
    ...(given && { ...Object.fromEntries(OF_SENTINELS.map(key => [key, null])), ...given }),
    host: entry.host,
    port: String(entry.port),
    uri: uriOf(entry),
    clusterUri: wish.memory.isCluster ? uriOf(wish.direct) : null,
    password: password || null,
    tls: hasTls ? 'true' : null,
    caData: hasTls ? certificate!.ca : null,
  }
}

/** As the chart's `urlquery` does it, so that the URL of an existing release keeps its bytes. */
function escaped(text: string): string {
  const hexOf = (sign: string): string => `%${upperCase(sign.charCodeAt(0).toString(16))}`
  return encodeURIComponent(text).replace(/[!'()*]/g, hexOf)
}
