/**
 * Applies changes of users to existing connections: disconnects clients whose user was deleted, or may no
 * longer use a channel that the client has subscribed to. As in Redis, a user that is switched off keeps its
 * connections.
 */
import { type Client, clientState } from '../client/client.ts'
import type { CommandContext } from '../command/context.ts'
import { limit, logIn, usersBehind } from './log-in.ts'
import { allowsChannel } from './selector.ts'
import type { User } from './user.ts'

/** Must be called after a change; `before` are the previous users. */
export function settleUsers(
  { client: asking, clients, host }: { client: Client | null } & Pick<CommandContext, 'clients' | 'host'>,
  before: ReadonlyMap<string, User>,
): void {
  const { users } = host
  for (const client of [...clients.byId.values()]) {
    if (client.has(clientState.master)) continue
    const user = users.get(client.user)
    const hasLost = (name: string): boolean => {
      const [old, now] = [before.get(name), users.get(name)]
      return now === undefined || (now !== old && old !== undefined && lostChannel(client, old, now))
    }
    if (user === undefined || usersBehind(client).some(hasLost)) {
      host.close(client, client !== asking)
    } else if (client.has(clientState.unauthenticated) && !users.passwordNeeded) logIn(client, users.default)
    else limit(client, user)
  }
}

/** Whether the client is subscribed to something that its user may no longer access. */
function lostChannel(client: Client, old: User, user: User): boolean {
  if (!client.has(clientState.subscribed) || user.selectors.some(({ allChannels }) => allChannels))
    return false
  const left = user.selectors.flatMap(({ channels }) => channels)
  const covered = old.selectors.every(({ allChannels, channels }) => {
    return !allChannels && channels.every(channel => left.includes(channel))
  })
  if (covered) return false
  const heard = [...(client.channels ?? []), ...(client.shardChannels ?? [])]
  return (
    heard.some(channel => !allowsChannel(left, channel, false)) ||
    [...(client.patterns ?? [])].some(pattern => !allowsChannel(left, pattern, true))
  )
}
