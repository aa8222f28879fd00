/* Whether an appliance is whole: one primary, which all sentinels name and all other servers follow. */
import { currentAddress } from '../../../sentinel/core/state.ts'
import { dataDigest } from '../../../server/keyspace/digest.ts'
import type { Appliance } from '../scenarios/appliance.ts'
import type { Machine } from '../world/machine.ts'

/** What is wrong, or null. */
export function illness({ hosts, primaries, sentinels, servers }: Appliance): string | null {
  const down = hosts.find(host => !host.isRunning || host.isPaused)
  if (down !== undefined) return `${down.host} does not run`
  if (primaries.length !== 1) return `primaries: ${primaries.map(({ host }) => host).join(' ') || 'none'}`
  const primary = primaries[0]!
  for (const { host, isReady, node } of servers) {
    if (!isReady || node.server.shuttingDown) return `${host} starts or shuts down`
    if (host === primary.host) continue
    if (node.replication.link.host !== primary.host) return `${host} follows ${node.replication.link.host}`
    if (!node.replication.linkUp()) return `${host} has no link`
  }
  for (const { host, state } of sentinels) {
    const master = state.masters.get('m')!
    if (currentAddress(master).host !== primary.host) return `${host} names ${currentAddress(master).host}`
    if (master.odown || master.failoverState !== 'none') return `${host} is failing over`
    if (master.sentinels.size < sentinels.length - 1) return `${host} does not know all sentinels`
  }
  return null
}

/** Which server lacks what the others have, or null. */
export function difference({ servers }: { servers: readonly Machine[] }): string | null {
  const digests = servers.map(({ node }) => dataDigest(node.server.keyspace))
  const other = digests.findIndex(digest => digest !== digests[0])
  return other < 0 ? null : `${servers[0]!.host} and ${servers[other]!.host} have different digests`
}
