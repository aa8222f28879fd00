/**
 * Applies changed directives while the server runs. Most code reads `Settings` each time; only the parts that
 * must be informed are updated here. Simple assignments are repeated on every change of any directive.
 */
import { settleUsers } from '../../shared/acl/settle.ts'
import { clientState } from '../../shared/client/client.ts'
import { fromUtf8, utf8 } from '../../shared/config/split-args.ts'
import { failureOf } from '../../shared/disk/attempt.ts'
import type { Files } from '../../shared/ports/files.ts'
import type { Log } from '../../shared/ports/log.ts'
import type { Engine } from '../engine/engine.ts'
import type { Upkeep } from '../engine/upkeep.ts'
import type { ServerCron } from '../scheduler/server-cron.ts'

type LiveParts = {
  engine: Engine
  upkeep: Upkeep
  cron: ServerCron
  files: Files
}

/** Applies the current configuration, and every later change. */
export function applyConfig(parts: LiveParts): void {
  const { engine, upkeep, cron, files } = parts
  const { server } = engine
  const { store, settings, logger } = server
  const refresh = (): void => {
    server.notifications.set(settings.notifyKeyspaceEvents)
    engine.observer.configure(settings)
    server.tracking.most = store.number('tracking-table-max-keys')
    server.host.users.log.most = store.number('acllog-max-len')
    server.host.users.allChannels = store.text('acl-pubsub-default') === 'allchannels'
    server.latency.threshold = settings.latencyMonitorThresholdMillis
    engine.timer.setThreshold(slowUsec(settings.slowlogLogSlowerThanMicros, server.latency.threshold))
    engine.timer.tracking = settings.latencyTracking
    upkeep.configure()
    server.replicationLog.keep = settings.replBacklogSizeBytes
    cron.setFrequency(settings.hz)
  }
  refresh()
  store.onCommit(refresh)
  store.onChange('maxmemory', () => warnOfUse(settings.maxmemoryBytes, server.usedMemory(), logger))
  store.onChange('repl-backlog-size', () => {
    const bytes = Math.max(BACKLOG_MIN, settings.replBacklogSizeBytes)
    if (bytes !== settings.replBacklogSizeBytes) store.put('repl-backlog-size', [String(bytes)])
  })
  store.onPut('dir', path => {
    const refusal = failureOf(() => files.changeDirectoryNow(utf8(path)))
    if (refusal === null) store.put('dir', [fromUtf8(files.directory())])
    return refusal
  })
  store.onChange('proto-max-bulk-len', () => {
    for (const client of server.clients.byId.values())
      if (!client.has(clientState.master)) client.parser.maxBulk = settings.protoMaxBulkLen
  })
  store.onChange('requirepass', password => {
    const { host, clients } = server
    const before = host.users.snapshot()
    host.users.requirePassword(password)
    // Existing connections stay authenticated when a password is set; when it is removed, all become so.
    settleUsers({ client: clients.current, clients, host }, before)
  })
}

function warnOfUse(maxmemory: number, used: number, logger: Log): void {
  if (maxmemory === 0 || maxmemory >= used) return
  logger.warning(
    `WARNING: the new maxmemory value set via CONFIG SET (${maxmemory}) is smaller than the current memory ` +
      `usage (${used}). This will result in key eviction and/or the inability to accept new write commands ` +
      'depending on the maxmemory-policy.',
  )
}

const BACKLOG_MIN = 16 * 1024

/** The lower of two thresholds, in microseconds; negative when both are off. */
function slowUsec(slowlogUsec: number, monitorMs: number): number {
  if (monitorMs === 0) return slowlogUsec
  return slowlogUsec < 0 ? monitorMs * 1000 : Math.min(slowlogUsec, monitorMs * 1000)
}
