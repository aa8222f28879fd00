/** For commands that set the expiry of a key or of a hash field. */
import type { ServerContext } from '../engine/context.ts'

/**
 * Whether setting this expiry deletes the key or field at once. That is so even in the same millisecond,
 * while an existing expiry is over only after it (values/has-passed.ts). Never true where only a primary, or
 * the source of an import, may delete.
 */
export function isPastAlready(ctx: ServerContext, at: number): boolean {
  const { state } = ctx.server.keyspace
  return at <= ctx.now && !state.isReplica && !state.loading && state.importing === null
}
