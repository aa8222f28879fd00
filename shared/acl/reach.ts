/**
 * What a confined user may reach with a request that finds keys, channels or indexes for itself. The ACL
 * check before a command covers only those that the request names.
 */
import { type Client, clientState } from '../client/client.ts'
import type { Args } from '../resp/args.ts'
import { allowsChannel, type Selector } from './selector.ts'
import type { User } from './user.ts'
import type { Users } from './users.ts'

interface Asker {
  readonly client: Client
  readonly host: { readonly users: Users }
}

function confinedUser({ client, host }: Asker): User | undefined {
  return client.has(clientState.limited) ? host.users.get(client.user) : undefined
}

/** The selectors that allow the running request in database `db`; null if nothing is forbidden. */
export function selectorsOf(asker: Asker, args: Args, db: number): Selector[] | null {
  return confinedUser(asker)?.selectorsFor(asker.client.lastCommand!, args, db) ?? null
}

/** Tests the names of keys in a list: a user sees those that it may read or write. Null for all. */
export function visibleKeys(asker: Asker): ((key: Uint8Array) => boolean) | null {
  const selectors = confinedUser(asker)?.selectors
  if (selectors === undefined || selectors.some(each => each.readsAllKeys())) return null
  return key => selectors.some(each => each.allowsKeyTo(key, 'read') || each.allowsKeyTo(key, 'write'))
}

/** Tests the names of channels in a list. Null for all. */
export function visibleChannels(asker: Asker): ((channel: string) => boolean) | null {
  const selectors = confinedUser(asker)?.selectors
  if (selectors === undefined || selectors.some(each => each.allChannels)) return null
  return channel => selectors.some(each => allowsChannel(each.channels, channel, false))
}
