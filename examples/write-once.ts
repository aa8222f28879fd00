/**
 * A write that may be sent again when its outcome is unknown. The caller names each operation with an ID; one script
 * makes the change and records its result under that ID, so a failover keeps both or neither.
 */
import type { Redis } from 'ioredis'

const ADD = `
  local earlier = redis.call('GET', KEYS[2])
  if earlier then return earlier end
  redis.call('INCRBY', KEYS[1], ARGV[1])
  local total = redis.call('GET', KEYS[1])
  redis.call('SET', KEYS[2], total, 'PX', ARGV[2])
  return total`

/** Must be longer than the caller goes on retrying. */
const rememberMs = 3_600_000

/** Adds to a counter once per `id`, however often it is called, and returns the total after that addition. */
export async function addOnce(redis: Redis, counter: string, amount: number, id: string): Promise<number> {
  return Number(await redis.eval(ADD, 2, counter, `${counter}:done:${id}`, amount, rememberMs))
}
