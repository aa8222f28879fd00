/**
 * READONLY and READWRITE. Without a cluster they are for clients that accept redirection (CLIENT CAPA), as in
 * Valkey 8; other clients get Redis's error.
 */
import { clientState } from '../../../shared/client/client.ts'
import type { ServerContext } from '../../engine/context.ts'
import { clusterDisabled } from './disabled.ts'

export function readReplica(ctx: ServerContext, on: boolean): void {
  const { client, reply } = ctx
  if (!ctx.server.inCluster && !client.has(clientState.redirects)) return clusterDisabled(ctx)
  if (on) client.set(clientState.readsReplica)
  else client.clear(clientState.readsReplica)
  reply.ok()
}
