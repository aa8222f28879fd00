/** WAIT and WAITAOF: block until replicas, or their disks, have everything written so far. */

import { command } from '../../../shared/command/command.ts'
import { readTimeoutMs } from '../../../shared/command/timeout.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import { NO_LOCAL_AOF, OffsetWait } from '../../engine/waiting/offset-wait.ts'
import type { NodeContext } from '../../subsystems.ts'

export const wait = command<NodeContext>({
  name: 'WAIT',
  group: 'generic',
  since: '3.0.0',
  arity: 3,
  summary: 'Waits until enough replicas have the writes so far, and tells how many do.',
  complexity: 'O(N) for N replicas.',
  syntax: 'numreplicas:integer timeout:integer',
  flags: [],
  route: 'used:min',
  categories: ['@connection'],
  tips: ['request_policy:all_shards', 'response_policy:agg_min'],
  run(ctx, args) {
    const { replication } = ctx.node
    if (replication.isReplica()) return ctx.reply.error(`${refusal('WAIT')} ${SINCE}`)
    const replicas = readCount(args, 1)
    if (Number.isNaN(replicas)) {
      ctx.reply.error(errors.notInteger)
      return
    }
    const timeout = readTimeoutMs(ctx, args, 2)
    if (timeout < 0) return
    const { confirmation, replicationLog } = ctx.server
    const count = confirmation.replicasWith(replicationLog.writesEnd, false)
    if (count >= replicas || !ctx.mayWait()) return ctx.reply.integer(count)
    OffsetWait.begin(ctx, { local: false, replicas, synced: false }, timeout)
    replication.primary.requestAcks()
  },
})

export const waitaof = command<NodeContext>({
  name: 'WAITAOF',
  group: 'generic',
  since: '7.2.0',
  arity: 4,
  summary: 'Waits until the writes so far are synced to disk here, on enough replicas, or both.',
  complexity: 'O(N) for N replicas.',
  syntax: 'numlocal:integer numreplicas:integer timeout:integer',
  flags: [],
  route: 'used:min',
  categories: ['@connection'],
  tips: ['request_policy:all_shards', 'response_policy:agg_min'],
  run(ctx, args) {
    const { replication } = ctx.node
    const local = readCount(args, 1)
    const replicas = readCount(args, 2)
    if (Number.isNaN(local)) {
      ctx.reply.error(errors.notInteger)
      return
    }
    if (local < 0 || local > 1) {
      ctx.reply.error('ERR value is out of range, value must between 0 and 1')
      return
    }
    if (Number.isNaN(replicas) || replicas < 0) {
      ctx.reply.error(Number.isNaN(replicas) ? errors.notInteger : errors.positive)
      return
    }
    const timeout = readTimeoutMs(ctx, args, 3)
    if (timeout < 0) return
    if (replication.isReplica()) return ctx.reply.error(`${refusal('WAITAOF')} ${LOCAL}`)
    if (local > 0 && !ctx.server.store.bool('appendonly')) return ctx.reply.error(NO_LOCAL_AOF)
    const { confirmation, replicationLog } = ctx.server
    const count = confirmation.replicasWith(replicationLog.writesEnd, true)
    const own = confirmation.synced >= replicationLog.writesEnd ? 1 : 0
    if ((count >= replicas && own >= local) || !ctx.mayWait()) {
      ctx.reply.array(2)
      ctx.reply.integer(own)
      ctx.reply.integer(count)
      return
    }
    OffsetWait.begin(ctx, { local: local > 0, replicas, synced: true }, timeout)
    replication.primary.requestAcks()
  },
})

const LOCAL = 'writes to replicas are just local and are not propagated.'
const SINCE = `since Redis 4.0 if a replica is configured to be writable (which is not the default) ${LOCAL}`

function refusal(name: string): string {
  return `ERR ${name} cannot be used with replica instances. Please also note that`
}

/** The number of servers at argument i: any 64-bit integer; NaN for anything else. */
function readCount(args: Args, i: number): number {
  const count = args.int64(i)
  return count === null ? Number.NaN : Number(count)
}
