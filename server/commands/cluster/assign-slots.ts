/** Changes of the owners of slots. */
import { clientState } from '../../../shared/client/client.ts'
import { readTimeoutMs } from '../../../shared/command/timeout.ts'
import type { Args } from '../../../shared/resp/args.ts'
import type { Cluster } from '../../cluster/cluster.ts'
import type { NodeContext } from '../../subsystems.ts'
import { INVALID_SLOT, slotArgument } from './slot-argument.ts'
import { change, readId } from './subcommand.ts'

const INVALID_ACTION = 'ERR Invalid CLUSTER SETSLOT action or number of arguments. Try CLUSTER HELP'

function beingMoved(slot: number): string {
  return `ERR Slot ${slot} is being moved by CLUSTER MIGRATESLOTS.`
}

/** A tool that knows only database 0 would give the slot away without the keys of the other databases. */
export function keyByKeyRefusal({ client, server }: NodeContext, slot: number): string | null {
  const db = server.keyspace.databaseInSlot(slot)
  if (db === undefined || client.has(clientState.knowsDatabases)) return null
  const remedy = 'Use "holdfast cluster"'
  return `ERR Slot ${slot} holds database ${db.index}, which this client would leave behind. ${remedy}`
}

/** `width`: the number of arguments for a range. */
export function assign(
  ctx: NodeContext,
  args: Args,
  cluster: Cluster,
  way: 'add' | 'del',
  width: 1 | 2,
): void {
  const { reply } = ctx
  if (args.argc % width !== 0) {
    return reply.error(`ERR wrong number of arguments for 'cluster|${way}slotsrange' command`)
  }
  for (let i = 2; i < args.argc; i++) if (slotArgument(args, i) === null) return reply.error(INVALID_SLOT)
  const slots = new Set<number>()
  for (let i = 2; i < args.argc; i += width) {
    const [first, last] = [args.integer(i), args.integer(i + width - 1)]
    if (first > last)
      return reply.error(`ERR start slot number ${first} is greater than end slot number ${last}`)
    for (let slot = first; slot <= last; slot++) {
      const isOwned = cluster.topology.owner(slot) !== null
      if (isOwned === (way === 'add'))
        return reply.error(`ERR Slot ${slot} is already ${isOwned ? 'busy' : 'unassigned'}`)
      if (slots.has(slot)) return reply.error(`ERR Slot ${slot} specified multiple times`)
      slots.add(slot)
    }
  }
  const moving = ctx.node.slotMigrations!.slotsAtStake().find(slot => slots.has(slot))
  if (moving !== undefined) return reply.error(beingMoved(moving))
  change(ctx, cluster, way === 'add' ? 'addSlots' : 'deleteSlots', [...slots])
}

export function setSlot(ctx: NodeContext, args: Args, cluster: Cluster): void {
  const { reply } = ctx
  // Valkey sends it to its replicas. We learn the new owner on the bus.
  if (ctx.client.has(clientState.master)) return reply.ok()
  if (!cluster.topology.myself.isPrimary) return reply.error('ERR Please use SETSLOT only with masters.')
  const slot = slotArgument(args, 2)
  if (slot === null) return reply.error(INVALID_SLOT)
  // Valkey's TIMEOUT limits the wait for those replicas.
  const argc = Math.min(args.argc, args.is(3, 'STABLE') ? 4 : 5)
  if (args.argc > argc) {
    if (!args.is(argc, 'TIMEOUT') || args.argc > argc + 2) return reply.error(INVALID_ACTION)
    if (args.argc === argc + 1) return reply.error('ERR Missing timeout value')
    if (readTimeoutMs(ctx, args, argc + 1) < 0) return
  }
  if (ctx.node.slotMigrations!.holds(slot)) return reply.error(beingMoved(slot))
  const refusal = args.is(3, 'MIGRATING') ? keyByKeyRefusal(ctx, slot) : null
  if (refusal !== null) return reply.error(refusal)
  ctx.server.router!.openSlots.setSlot(slot, () => changeSlot(ctx, args, argc, cluster, slot))
}

function changeSlot(ctx: NodeContext, args: Args, argc: number, cluster: Cluster, slot: number): void {
  const { reply } = ctx
  if (argc === 4 && args.is(3, 'STABLE')) change(ctx, cluster, 'closeSlot', slot)
  else if (argc !== 5) reply.error(INVALID_ACTION)
  else if (args.is(3, 'MIGRATING')) change(ctx, cluster, 'openSlot', slot, 'migrating', readId(args, 4))
  else if (args.is(3, 'IMPORTING')) change(ctx, cluster, 'openSlot', slot, 'importing', readId(args, 4))
  else if (args.is(3, 'NODE')) change(ctx, cluster, 'giveSlot', slot, readId(args, 4))
  else reply.error(INVALID_ACTION)
}

export function flushSlots(ctx: NodeContext, _: Args, cluster: Cluster): void {
  const [moving] = ctx.node.slotMigrations!.slotsAtStake()
  if (moving !== undefined) return ctx.reply.error(beingMoved(moving))
  change(ctx, cluster, 'flushSlots')
}
