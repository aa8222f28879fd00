/* What the servers of an appliance are given, with sentinels or in a cluster. */
import { CACHE_LINES } from '../core/local/cache.ts'
import { randomPassword } from '../jobs/settings/new-password.ts'
import type * as api from './api.d.ts'

export const NODES_MAX = 16
export const REPLICAS = 2
/** Long enough for a busy machine: a test should see no failover that it did not ask for. */
export const DOWN_AFTER_MS = 5000

/**
 * Other users of the machine can reach loopback, so there is a password unless the caller has given an empty
 * one, or has chosen none by an empty HOLDFAST_PASSWORD.
 */
export function passwordOr(given: string | undefined, usual = randomPassword()): string | undefined {
  return (given ?? (process.env.HOLDFAST_PASSWORD === '' ? '' : usual)) || undefined
}

function modeOf({ quorumWrites, replicas = REPLICAS }: api.ApplianceOptions): string {
  return quorumWrites ?? (replicas < REPLICAS ? 'no' : 'durable')
}

export function hasQuorumWrites(options: api.ApplianceOptions): boolean {
  return modeOf(options) !== 'no'
}

export function serverDirectives(options: api.ApplianceOptions, deploymentId: string): api.Directives {
  const { password, downAfterMs = 0, config } = options
  const quorum = { 'quorum-writes': modeOf(options), 'quorum-timeout': Math.max(downAfterMs, DOWN_AFTER_MS) }
  return {
    ...(options.cache ? Object.fromEntries(CACHE_LINES) : { appendonly: true }),
    'repl-diskless-sync-delay': 0,
    masterauth: password,
    ...(hasQuorumWrites(options) ? quorum : {}),
    ...config,
    'deployment-id': deploymentId,
  }
}
