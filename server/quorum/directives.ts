/** CONFIG SET of the directives that quorum writes depend on: a mode that cannot be kept is refused. */
import type { Objection, Prepared } from '../../shared/config/change.ts'
import { MODE_UNCONFIRMED } from '../../shared/replication/remedies.ts'
import type { QuorumMode } from '../config/settings.ts'
import type { Replication } from '../replication/replication.ts'
import type { Quorum } from './quorum.ts'
import { troubleOf } from './trouble.ts'

const POLL_MIN_MS = 4
const POLL_MAX_MS = 100

export function watchDirectives(quorum: Quorum): void {
  const { replication, server } = quorum
  const { store, logger } = server
  store.onPrepare(['quorum-writes', 'appendonly'], changed => prepare(quorum, changed))
  store.onChange('quorum-writes', mode => {
    if (replication.isReplica() && mode !== quorum.set?.mode) {
      logger.notice(`Quorum: 'quorum-writes ${mode}' takes effect when this server becomes the primary.`)
    }
    quorum.directiveChanged()
  })
  // A state file that stayed behind would vouch for old data.
  store.onPrepare(['dir'], (): Prepared | Objection =>
    quorum.governs ? { reason: 'a member of a sync set cannot move' } : {},
  )
}

function prepare(quorum: Quorum, changed: readonly string[]): Prepared | Objection {
  const { replication, server } = quorum
  const mode = server.store.text('quorum-writes') as QuorumMode
  if (mode === 'fsync' && !server.store.bool('appendonly')) {
    return { reason: "'quorum-writes fsync' needs 'appendonly yes'" }
  }
  if (!changed.includes('quorum-writes') || replication.isReplica()) return {}
  const name = 'quorum-writes'
  // The state shows the end of the lease only at the next tick.
  if (quorum.governs && !quorum.core.leadership.leader?.hasLease) {
    return { name, reason: `there is no quorum: ${troubleOf(quorum.status()) ?? 'the lease has ended'}` }
  }
  if (mode === 'no') return {}
  const obstacle =
    (quorum.governs ? null : quorum.founding.obstacle(mode)?.text) ?? foreseen(replication, mode)
  return obstacle === null ? {} : { name, reason: `quorum writes cannot be promised: ${obstacle}` }
}

/** What would stop all writes as soon as they need this quorum, or null. */
function foreseen({ primary, server }: Replication, mode: QuorumMode): string | null {
  if (server.host.users.passwordNeeded && server.store.text('masterauth') === '') {
    return 'the members log in to each other with masterauth, which this server lacks'
  }
  const peers = [...primary.peers]
  const lacking = mode === 'fsync' ? peers.find(peer => peer.knowsQuorum && !peer.hasFile) : undefined
  return lacking === undefined ? null : `the replica ${lacking.name} has no append only file`
}

/** Whether the directive of this primary could still be lost with it, or does not hold yet. */
export function isModeUnconfirmed({ core, governs, leader, replication }: Quorum): boolean {
  if (!governs || replication.isReplica()) return false
  const { directive, set } = core.ctx.state
  if (!leader?.hasLease || !leader.isModeInForce) return true
  return [set!, leader.set].some(({ ending, mode }) => ending || mode !== directive)
}

/** Calls `done` with null or an error. A weaker mode may first wait for a whole `quorum-timeout`. */
export function awaitMode(quorum: Quorum, mode: string, done: (error: string | null) => void): void {
  const { settings } = quorum.server
  const deadline = quorum.now() + 2 * settings.quorumTimeoutMillis
  const fail = (reason: string): void =>
    done(`${MODE_UNCONFIRMED}, and may or may not take effect: ${reason}`)
  const look = (ms: number): void => {
    if (quorum.replication.isReplica()) fail('this server is no longer the primary')
    else if (settings.quorumWrites !== mode) fail('another change has followed')
    else if (quorum.governs ? !isModeUnconfirmed(quorum) : mode === 'no') done(null)
    else if (quorum.now() >= deadline) fail(troubleOf(quorum.status()) ?? 'no majority has saved it in time')
    else quorum.after(ms, () => look(Math.min(2 * ms, POLL_MAX_MS)))
  }
  quorum.after(POLL_MIN_MS, () => look(POLL_MIN_MS))
}
