/** The parts of a node that share its users and settings with other servers, or compare them. */

import type { ServerCron } from '../scheduler/server-cron.ts'
import { Drift } from '../shared-config/drift.ts'
import { Peers } from '../shared-config/peers.ts'
import { Sharing, type SharingParts } from '../shared-config/sharing.ts'
import type { Subsystems } from '../subsystems.ts'
import type { ConfigFile } from './config-file.ts'

export function createSharing(
  parts: SharingParts,
  cron: ServerCron,
  configFile: ConfigFile,
): Pick<Subsystems, 'sharing' | 'drift'> {
  const { replication, server } = parts.local
  const peers = new Peers(replication.wiring)
  const drift = new Drift(replication, parts.cluster, peers)
  const sharing = server.store.bool('shared-config') ? new Sharing(parts, peers) : null
  if (sharing !== null) configFile.onRewrite = () => sharing.rewrites()
  cron.listeners.push(() => {
    peers.cron()
    drift.cron()
    sharing?.cron()
  })
  return { sharing, drift }
}
