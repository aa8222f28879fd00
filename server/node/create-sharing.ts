/** The parts of a node that share its users and settings with other servers, or compare them. */

import { Peers } from '../peers/peers.ts'
import type { ServerCron } from '../scheduler/server-cron.ts'
import { Drift } from '../shared-config/drift.ts'
import { SHARED_PROTOCOL, SILENCE_MS } from '../shared-config/protocol.ts'
import type { SharingParts } from '../shared-config/sharing.ts'
import type { Subsystems } from '../subsystems.ts'
import type { NodeConfig } from './config.ts'
import type { ConfigFile } from './config-file.ts'

export function createSharing(
  parts: SharingParts,
  cron: ServerCron,
  configFile: ConfigFile,
  code: NodeConfig['sharingCode'],
): Pick<Subsystems, 'sharing' | 'drift'> {
  const { replication, server } = parts.local
  const peers = new Peers(replication.wiring, SHARED_PROTOCOL)
  const drift = new Drift(replication, parts.cluster, peers)
  const sharing = server.store.bool('shared-config') ? new code!.Sharing(parts, peers) : null
  if (sharing !== null) {
    server.host.sharedUsers = sharing
    configFile.onRewrite = () => sharing.rewrites()
    configFile.file.follows = sharing.state.file
  }
  cron.listeners.push(() => {
    peers.tick(SILENCE_MS + server.settings.quorumTimeoutMillis)
    drift.cron()
    sharing?.correctFiles(configFile)
    sharing?.cron()
  })
  return { sharing, drift }
}
