/**
 * Which rules the JSON paths in an append only file or a backup have. Release 0.3.0 logged requests that its
 * own rules had matched, and did not sign its files. Releases up to 0.7.0 load every file by those rules.
 *
 * So the base of a log decides. Redis's rules hold after one that is from Redis or Valkey, or that has our
 * mark.
 */
import type { Client } from '../../shared/client/client.ts'
import { COMMON_VERSION } from '../../shared/command/version.ts'
import type { Server } from '../engine/server.ts'

/** The mark as an auxiliary field of an image, and as a line of a base in commands. */
export const REDIS_PATHS = { name: 'holdfast-paths', value: 'redis', line: '#PATHS:redis' } as const

/** Whether the commands after an image with these fields have the rules of Redis. */
export function hasRedisPaths(auxiliary: ReadonlyMap<string, string>): boolean {
  const isOurs = auxiliary.get('redis-ver') === COMMON_VERSION && !auxiliary.has('valkey-ver')
  return !isOurs || auxiliary.get(REDIS_PATHS.name) === REDIS_PATHS.value
}

/** The clients that run the commands of such logs. */
export const clientsOfLogs: WeakSet<Client> = new WeakSet()

/** Whether that client's commands may be from 0.3.0. */
export function hasOldPaths(server: Server, client: Client): boolean {
  return !server.logHasRedisPaths && clientsOfLogs.has(client)
}
