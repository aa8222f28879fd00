/** Logs fields that were set with an expiry or kept theirs. */
import type { ServerContext } from '../../engine/context.ts'

/**
 * Logs fields of the hash that is open as HSET, and their times as HPEXPIREAT: replicas of Redis 7.4 do not
 * know HSETEX, and those of 7.2, which know no times, get the values at least.
 *
 * @param fields names and values by turns
 */
export function logSetFields(ctx: ServerContext, key: Uint8Array, fields: readonly Uint8Array[]): void {
  if (!ctx.server.replicationLog.active) return
  const { hashes } = ctx.values
  const byTime = new Map<number, Uint8Array[]>()
  for (let i = 0; i < fields.length; i += 2) {
    const name = fields[i]!
    if (!hashes.find(name, 0, name.length) || hashes.expiry === 0) continue
    const names = byTime.get(hashes.expiry)
    if (names === undefined) byTime.set(hashes.expiry, [name])
    else names.push(name)
  }
  ctx.logAs('HSET')?.bytes(key).words(fields)
  for (const [time, names] of byTime) {
    ctx.logAs('HPEXPIREAT')?.bytes(key).number(time).text('FIELDS').number(names.length).words(names)
  }
}
