/** The part of quorum writes in the start of a server, and in its end. */
import { needsFile } from './core/member-state.ts'
import { isPaired } from './core/site-state.ts'
import { lackOfRecord } from './founding.ts'
import type { Quorum } from './quorum.ts'
import { governs } from './sync-set.ts'

/**
 * Reads the state file, before the data; returns null, or why the server must not start.
 * @throws FileError
 */
export function loadQuorum(quorum: Quorum): string | null {
  const { logger, settings, store } = quorum.server
  const found = quorum.file.read() ?? quorum.memberState
  if (typeof found === 'string') return found
  const configured = settings.quorumWrites
  let state = found.configured === configured ? found : { ...found, configured, directive: configured }
  // A server of two sites needs a sync set. But the other site may have been detached while it was down,
  // and it can learn that only by running. So it starts, and the directive waits.
  if (state.directive === 'no' && isPaired(found.site)) {
    quorum.ticker.defersOff = true
    state = { ...found, directive: (governs(found.set) ? found.set : found.site.record.charter).mode }
    logger.warning("'quorum-writes no' has no effect while this server belongs to one of two sites.")
  }
  if (state.directive !== configured) store.put('quorum-writes', [state.directive])
  quorum.handle({ type: 'loaded', state: { ...state } })
  return null
}

/** The data is loaded; from the RDB file if `isSnapshot`. */
export function startQuorum(quorum: Quorum, isSnapshot: boolean): void {
  const { replication, server, ticker } = quorum
  const isWhole = server.divergence.command === null && server.skippedKeys === 0
  ticker.isStarted = true
  const { bootId, sumFile } = quorum.world
  const syncedUntil = server.damage.count > 0 ? undefined : sumFile.syncedUntil
  quorum.handle({ type: 'started', bootId, isSnapshot, isWhole, syncedUntil })
  quorum.lostWrites.review(quorum.memberState)
  if (!replication.isReplica() && !server.damage.withholdsData)
    quorum.displaced.startedAsPrimary(server.keyspace.keys(), isSnapshot)
  if (quorum.governs && !replication.isReplica()) server.replicationLog.mode({ backlog: true })
  quorum.handle({ type: 'review' })
  if (quorum.state === 'off') return
  if (quorum.founding.roster.id === '') server.logger.warning(`Quorum: ${lackOfRecord(quorum.governs)}.`)
  ticker.act()
}

/** The process ends, and its other files are complete. Nothing may be logged any more, so this blocks. */
export function closeQuorum(quorum: Quorum): void {
  quorum.performer.isClosed = true
  quorum.handle({ type: 'closed' })
  if (needsFile(quorum.memberState)) quorum.file.writeNow(quorum.memberState)
}
