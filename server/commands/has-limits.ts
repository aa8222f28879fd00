/** What a primary has accepted is not refused by its replica, or by the load of its file. */
import { clientState } from '../../shared/client/client.ts'
import type { ServerContext } from '../engine/context.ts'

export function hasLimits({ client, server }: ServerContext): boolean {
  return !client.has(clientState.master) && !server.keyspace.state.loading
}

/**
 * Whether the arena allows so many bytes, for a command that can go on without them.
 * @throws NoRoom if it may not, because a primary or a file has accepted all of it
 */
export function hasRoom(ctx: ServerContext, bytes: number): boolean {
  const { arena } = ctx.server.keyspace
  if (hasLimits(ctx)) return arena.allows(bytes)
  arena.demand(bytes)
  return true
}
