/** The connections of sentinels and of other servers, known by their names, and what they send. */
import type { Client } from './client.ts'

/** The name that the sentinels of Holdfast, Redis and Valkey give their connections. */
const SENTINEL_NAME = /^sentinel-.{1,8}-(?:cmd|pubsub)$/
/** The name of a connection on which another member of a sync set sends its requests. */
export const MEMBER_NAME = 'quorum-member'

/** What servers, sentinels, proxies and tools send all the time. Applications send some of them too. */
const HOUSEKEEPING = new Set(
  (
    'acl auth client cluster config deployment hello hotkeys info memory|scan multi ping proxy psync ' +
    'replconf role select slowlog'
  ).split(' '),
)

/** @param command as in INFO commandstats */
export function isHousekeeping(command: string): boolean {
  return HOUSEKEEPING.has(command) || HOUSEKEEPING.has(command.split('|')[0]!)
}

export function isPeer(client: Pick<Client, 'name'>): boolean {
  return client.name === MEMBER_NAME || isSentinel(client)
}

export function isSentinel({ name }: Pick<Client, 'name'>): boolean {
  return SENTINEL_NAME.test(name)
}
