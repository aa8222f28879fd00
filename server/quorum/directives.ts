/** CONFIG SET of the directives that quorum writes depend on: a mode that cannot be kept is refused. */
import type { Objection, Prepared } from '../../shared/config/change.ts'
import type { QuorumMode } from '../config/settings.ts'
import { foundingObstacle } from './founding.ts'
import type { Quorum } from './quorum.ts'
import { troubleOf } from './trouble.ts'

export function watchDirectives(quorum: Quorum): void {
  const { file, replication, server } = quorum.parts
  const { store, logger } = server
  store.onPrepare(['quorum-writes', 'appendonly'], changed => prepare(quorum, changed))
  store.onChange('quorum-writes', mode => {
    if (replication.isReplica() && mode !== quorum.set?.mode) {
      logger.notice(`Quorum: 'quorum-writes ${mode}' takes effect when this server becomes the primary.`)
    }
    quorum.directiveChanged()
  })
  store.onChange('dir', () => file.save())
}

function prepare(quorum: Quorum, changed: readonly string[]): Prepared | Objection {
  const { replication, server } = quorum.parts
  const mode = server.store.text('quorum-writes') as QuorumMode
  if (mode !== 'no' && server.topology !== null)
    return { reason: 'there are no quorum writes in cluster mode' }
  if (mode === 'fsync' && !server.store.bool('appendonly')) {
    return { reason: "'quorum-writes fsync' needs 'appendonly yes'" }
  }
  if (!changed.includes('quorum-writes') || replication.isReplica()) return {}
  const name = 'quorum-writes'
  if (quorum.governs) {
    return quorum.state === 'leader' ? {} : { name, reason: `there is no quorum: ${troubleOf(quorum)}` }
  }
  const obstacle = mode === 'no' ? null : foundingObstacle(quorum.parts, mode)
  return obstacle === null ? {} : { name, reason: `quorum writes cannot be promised: ${obstacle}` }
}
