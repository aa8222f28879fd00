/** CLUSTER SLOT-STATS: figures of the slots that this node's shard serves. */
import { lowerCase } from '../../../shared/bytes/ascii.ts'
import { SLOT_COUNT } from '../../../shared/bytes/key-slot.ts'
import { subcommandSyntax } from '../../../shared/command/help.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { NodeContext } from '../../subsystems.ts'
import { clusterDisabled } from './disabled.ts'
import { INVALID_SLOT, slotArgument } from './slot-argument.ts'

type Metrics = Map<string, (slot: number) => number>

export function runSlotStats(ctx: NodeContext, args: Args): void {
  const { node, reply, server } = ctx
  if (node.routing === null) return clusterDisabled(ctx)
  const { topology, stats } = node.routing.router
  const metrics: Metrics = new Map([['key-count', slot => server.keyspace.keysInSlot(slot)]])
  for (const [name, figures] of stats.metrics) metrics.set(name, slot => Math.round(figures[slot]!))
  const ours = Array.from({ length: SLOT_COUNT }, (_, slot) => slot).filter(slot =>
    topology.isOfOurShard(slot),
  )
  let slots: number[] | string = subcommandSyntax(args, 'CLUSTER')
  if (args.is(2, 'SLOTSRANGE') && args.argc === 5) slots = inRange(ours, args)
  else if (args.is(2, 'ORDERBY')) slots = ranked(ours, args, metrics)
  if (typeof slots === 'string') return reply.error(slots)
  reply.array(slots.length)
  for (const slot of slots) {
    reply.array(2)
    reply.integer(slot)
    reply.map(metrics.size)
    for (const [name, of] of metrics) {
      reply.bulkText(name)
      reply.integer(of(slot))
    }
  }
}

/** The slots that SLOTSRANGE selects, or an error text. */
function inRange(slots: number[], args: Args): number[] | string {
  const first = slotArgument(args, 3)
  const last = slotArgument(args, 4)
  if (first === null || last === null) return INVALID_SLOT
  if (first > last) return `ERR Start slot number ${first} is greater than end slot number ${last}`
  return slots.filter(slot => slot >= first && slot <= last)
}

/** The same for ORDERBY. Slots with equal figures stay in ascending order. */
function ranked(slots: number[], args: Args, metrics: Metrics): number[] | string {
  const of = metrics.get(lowerCase(args.keyword(3)))
  if (of === undefined) return 'ERR Unrecognized sort metric for ORDERBY.'
  let limit = 0
  let sign = 0
  for (let i = 4; i < args.argc; i++) {
    const isLimit = args.is(i, 'LIMIT') && i + 1 < args.argc
    if (!isLimit && !args.is(i, 'ASC') && !args.is(i, 'DESC')) return errors.syntax
    if ((isLimit ? limit : sign) !== 0) return 'ERR Multiple filters of the same type are disallowed.'
    if (!isLimit) sign = args.is(i, 'ASC') ? 1 : -1
    else {
      limit = args.integer(++i)
      const valid = limit >= 1 && limit <= SLOT_COUNT
      if (!valid) return `ERR Limit has to lie in between 1 and ${SLOT_COUNT} (maximum number of slots).`
    }
  }
  return slots.sort((a, b) => (sign || -1) * (of(a) - of(b))).slice(0, limit || SLOT_COUNT)
}
