/** The connections of sentinels and of other servers, known by their names. */
import type { Client } from './client.ts'

/** The name that the sentinels of Holdfast, Redis and Valkey give their connections. */
const SENTINEL_NAME = /^sentinel-.{1,8}-(?:cmd|pubsub)$/
/** The name of a connection on which another member of a sync set sends its requests. */
export const MEMBER_NAME = 'quorum-member'

/** A sentinel gives it to the connection on which a proxy reports. */
export const PROXY_NAME = 'holdfast-proxy'

export function isPeer(client: Pick<Client, 'name'>): boolean {
  return client.name === MEMBER_NAME || isSentinel(client)
}

export function isSentinel({ name }: Pick<Client, 'name'>): boolean {
  return SENTINEL_NAME.test(name)
}
