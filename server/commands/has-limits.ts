/** What a primary has accepted is not refused by its replica, or by the load of its file. */
import { clientState } from '../../shared/client/client.ts'
import type { ServerContext } from '../engine/context.ts'

export function hasLimits({ client, server }: ServerContext): boolean {
  return !client.has(clientState.master) && !server.keyspace.state.loading
}
