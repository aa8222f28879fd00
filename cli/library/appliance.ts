/* startAppliance(). */
import { QUORUM_MODES } from '../../server/config/settings.ts'
import type * as api from './api.d.ts'
import { hasQuorumWrites, NODES_MAX } from './defaults.ts'
import { checkDirectives, checkOptions, directives, integer, oneOf, text } from './options.ts'
import { SentinelAppliance } from './sentinel-appliance.ts'

export const startAppliance: typeof api.startAppliance = async (options: api.ApplianceOptions = {}) => {
  checkOptions(options, {
    name: text,
    replicas: integer(1, NODES_MAX),
    sentinels: integer(1, NODES_MAX),
    password: text,
    sentinelPassword: text,
    quorumWrites: oneOf(QUORUM_MODES),
    config: directives,
    downAfterMs: integer(1),
    timeoutMs: integer(1),
  })
  checkDirectives(options.config ?? {})
  if (hasQuorumWrites(options) && options.replicas === 1) {
    throw new TypeError('The option quorumWrites needs two replicas: with one, any failure stops the writes.')
  }
  const appliance = new SentinelAppliance(options)
  try {
    await appliance.start()
    return appliance
  } catch (error) {
    await appliance.stop()
    throw error
  }
}
