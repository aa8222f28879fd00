/**
 * What holds between the parts of replication whenever none of them is at work. It is checked after each
 * change of the role and at each tick, never for a request.
 */
import { assert } from '../../shared/bytes/assert.ts'
import type { Primary } from './primary.ts'
import type { PrimaryLink } from './primary-link.ts'
import type { Wiring } from './wiring.ts'

export function checkInvariants({ history, server }: Wiring, link: PrimaryLink, { peers }: Primary): void {
  const { confirmation, keyspace, replicationLog } = server
  const isReplica = link.phase !== 'none'
  assert(keyspace.state.isReplica === isReplica, 'only a primary expires keys')
  assert(!isReplica || !replicationLog.active, 'a replica logs no writes of its own')
  assert(
    (link.client !== null) === (link.phase === 'connected'),
    'a stream comes only over a link that is up',
  )
  assert(replicationLog.end <= link.received, 'a replica has logged no more than it has received')
  assert(
    !history.known || history.secondOffset <= replicationLog.end + 1,
    'a history has branched off within its log',
  )
  assert(confirmation.replicas.size <= peers.size, 'only connected replicas confirm writes')
  for (const { state, offset, window } of peers) {
    assert(state !== 'none', 'a replica has asked for the stream')
    if (state === 'wait_bgsave') continue
    assert(offset <= replicationLog.end, 'a replica is sent only what is logged')
    assert(window.received <= offset, 'a replica has received only what was sent')
  }
}
