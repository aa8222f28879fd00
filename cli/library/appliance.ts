/* startAppliance(). */

import { QUORUM_MODES } from '../../server/config/settings.ts'
import { cacheConflict } from '../core/local/cache.ts'
import { mostShards } from '../core/local/layout.ts'
import type * as api from './api.d.ts'
import { ClusterAppliance } from './cluster-appliance.ts'
import { hasQuorumWrites, NODES_MAX, passwordOr, REPLICAS } from './defaults.ts'
import { anyText, checkDirectives, checkOptions, directives, integer, oneOf, text } from './options.ts'
import { SentinelAppliance } from './sentinel-appliance.ts'

type Options = api.ApplianceOptions & { shards?: number | undefined }

export function startAppliance(options: api.ClusterOptions): Promise<api.ClusterAppliance>
export function startAppliance(options?: api.ApplianceOptions): Promise<api.Appliance>
export async function startAppliance(given: Options = {}): Promise<api.Appliance | api.ClusterAppliance> {
  const asked = SentinelAppliance.withInherited(given)
  check(asked)
  const { shards } = asked
  const options = asked.standbyOf === undefined ? withPasswords(asked) : asked
  const appliance =
    shards === undefined ? new SentinelAppliance(options) : new ClusterAppliance({ ...options, shards })
  try {
    await appliance.start()
    return appliance
  } catch (error) {
    await appliance.stop()
    throw error
  }
}

function withPasswords(options: Options): Options {
  const password = passwordOr(options.password)
  return { ...options, password, sentinelPassword: passwordOr(options.sentinelPassword, password ?? '') }
}

function check(options: Options): void {
  const isCluster = options?.shards !== undefined
  checkOptions(options, {
    shards: integer(1, mostShards),
    name: text,
    replicas: integer(isCluster ? 0 : 1, NODES_MAX),
    sentinels: integer(1, NODES_MAX),
    password: anyText,
    sentinelPassword: anyText,
    quorumWrites: oneOf(QUORUM_MODES),
    cache: { wanted: 'true or false', accepts: value => typeof value === 'boolean' },
    standbyOf: {
      wanted: 'an appliance with sentinels',
      accepts: value => value instanceof SentinelAppliance,
    },
    config: directives,
    downAfterMs: integer(1),
    timeoutMs: integer(1),
  })
  const conflict = options.cache ? cacheConflict(options) : undefined
  if (conflict !== undefined) throw new TypeError(conflict)
  if (isCluster && options.standbyOf !== undefined)
    throw new TypeError('The option standbyOf does not go with shards: a cluster cannot be a site.')
  checkDirectives(options.config ?? {}, isCluster)
  if (options.config?.['deployment-id'] !== undefined)
    throw new TypeError('The directive deployment-id cannot be in config: each appliance gets its own.')
  for (const name of ['name', 'sentinels', 'sentinelPassword'] as const) {
    if (!isCluster || options[name] === undefined) continue
    throw new TypeError(`The option ${name} does not go with shards: a cluster has no sentinels.`)
  }
  if (hasQuorumWrites(options) && (options.replicas ?? REPLICAS) < 2) {
    throw new TypeError(
      'The option quorumWrites needs two replicas: with fewer, any failure stops the writes.',
    )
  }
}
