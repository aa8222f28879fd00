/**
 * CLUSTER GETKEYSINSLOT. Like the count, it includes keys that have expired but are not deleted yet, and the
 * tombstones of a slot that moves key by key.
 */

import { SLOT_COUNT } from '../../../shared/bytes/key-slot.ts'
import { command } from '../../../shared/command/command.ts'
import { errors } from '../../../shared/resp/errors.ts'
import { WITHHELD } from '../../engine/damage.ts'
import type { NodeContext } from '../../subsystems.ts'
import { visibleRecords } from '../keys/keys.ts'
import { clusterDisabled } from './disabled.ts'

export const getkeysinslot = command<NodeContext>({
  name: 'GETKEYSINSLOT',
  group: 'cluster',
  since: '3.0.0',
  arity: 4,
  summary: 'Lists up to `count` keys of the selected database that this node holds in a slot.',
  complexity: 'O(N) for N keys listed.',
  syntax: 'slot:integer count:integer',
  flags: ['stale'],
  tips: ['nondeterministic_output'],
  run(ctx, args) {
    const { reply, server } = ctx
    if (!server.inCluster) return clusterDisabled(ctx)
    if (server.damage.withholdsData) return reply.error(WITHHELD)
    const slot = args.int64(2)
    const count = args.int64(3)
    if (slot === null || count === null) return reply.error(errors.notInteger)
    if (slot < 0 || slot >= SLOT_COUNT || count < 0) return reply.error('ERR Invalid slot or number of keys')
    server.confirmation.commit.showsAll(ctx.client)
    const isLeaving = ctx.node.cluster!.topology.migrating.has(Number(slot))
    const refusal = isLeaving ? ctx.node.lazyCode.cluster().keyByKeyRefusal(ctx, Number(slot)) : null
    if (refusal !== null) return reply.error(refusal)
    const { records } = server.keyspace
    const refs = server.keyspace.recordsInSlot(ctx.db, Number(slot), Number(count))
    const isVisible = visibleRecords(ctx)
    // A tool that moves a slot takes a shorter list for all that is left, and the slot's other keys are lost.
    if (isVisible !== null && !refs.every(isVisible))
      return reply.error('NOPERM No permissions to access a key')
    const isShort = ctx.db.index === 0 && refs.length < count
    const deleted = isShort ? server.router!.openSlots.tombstones(Number(slot)) : []
    deleted.splice(Number(count) - refs.length)
    if (isVisible !== null && deleted.length > 0) return reply.error('NOPERM No permissions to access a key')
    reply.array(refs.length + deleted.length)
    for (const key of deleted) reply.bulkBytes(key)
    for (const ref of refs) {
      records.load(ref)
      reply.bulk(records.bytes, records.keyAt, records.keyLength)
    }
  },
})
