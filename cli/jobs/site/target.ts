/** A site as the target of a tool. */

import { bareTarget, type Target } from '../../core/connect/target.ts'
import { NotASentinel } from '../../core/deployment/seeds.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { type Address, type Login, parseNamed, SENTINEL_PORT } from '../../core/io/address.ts'
import { LocalAppliance } from '../../core/local/local.ts'
import type { Operation } from '../../core/operation/operation.ts'
import { Refusal } from '../../core/operation/refusal.ts'

const NO_CLUSTER = 'a cluster cannot be a site: only a deployment with sentinels can'

/** Fails at once where a job would wait in vain. */
export async function expectSentinels(op: Operation): Promise<void> {
  if (op.target.appliance?.isCluster) throw new Refusal(NO_CLUSTER)
  try {
    await op.site({ follows: 'nothing' })
  } catch (error) {
    throw error instanceof NotASentinel && error.message.includes('cluster') ? new Refusal(NO_CLUSTER) : error
  }
}

export function targetIn(appliance: LocalAppliance): Target {
  const loginAt = (address: Address) => appliance.nodeLoginAt(address)
  return { ...bareTarget([]), appliance, sentinels: true, tls: appliance.tls, loginAt }
}

/**
 * @param text its sentinels, or its directory
 * @param own gives the logins and certificates for sentinels that are named
 */
export function otherTarget(text: string, own: Target): Target {
  const appliance = LocalAppliance.in(text)
  if (appliance !== undefined) return targetIn(appliance)
  const { addresses, name = own.name, login = own.logins.url } = parseNamed(text, SENTINEL_PORT)
  if (addresses.some(address => 'path' in address))
    throw new Mistake(`${text} is not the directory of an appliance.`)
  const spareLogins = own.appliance?.logins ?? []
  // A login that these may not get must not go to the members that they name either.
  const passed = (each: Login | undefined): Login | undefined =>
    each?.isFor && !addresses.every(each.isFor) ? undefined : each
  const logins = { url: login, server: passed(own.logins.server), sentinel: passed(own.logins.sentinel) }
  return { ...own, spareLogins, appliance: undefined, addresses, name, logins }
}
