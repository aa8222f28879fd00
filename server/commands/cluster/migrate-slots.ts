/** The arguments and replies of atomic slot migration. */
import { clientState } from '../../../shared/client/client.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { Cluster } from '../../cluster/cluster.ts'
import type { ClusterNode } from '../../cluster/cluster-node.ts'
import type { Offer, SourceRequest } from '../../cluster/migration/slot-migrations.ts'
import { formatRanges, parseRanges } from '../../cluster/slot-ranges.ts'
import type { NodeContext } from '../../subsystems.ts'
import { INVALID_SLOT, slotArgument } from './slot-argument.ts'
import { readId } from './subcommand.ts'

const NAME = /^[0-9a-f]{40}$/

/** Above any epoch that an operator can set, and far from overflow. */
const VERSION_MAX = 3n * 2n ** 61n

type Wish = { slots: number[]; target: ClusterNode }

/** The groups `SLOTSRANGE first last... NODE id`, or an error text. */
function readWishes(args: Args, cluster: Cluster): Wish[] | string {
  const wishes: Wish[] = []
  /** The range in which each slot was named. */
  const named = new Map<number, string>()
  for (let i = 2; i < args.argc; i += 2) {
    if (!args.is(i++, 'SLOTSRANGE')) return errors.syntax
    const slots: number[] = []
    for (; i + 1 < args.argc && !args.is(i, 'NODE'); i += 2) {
      const [first, last] = [slotArgument(args, i), slotArgument(args, i + 1)]
      if (first === null || last === null) return INVALID_SLOT
      if (first > last) return `ERR Start slot number ${first} is greater than end slot number ${last}.`
      const range = `${first}-${last}`
      for (let slot = first; slot <= last; slot++) {
        if (named.has(slot)) return `ERR Slot range ${range} overlaps with previous range ${named.get(slot)}.`
        named.set(slot, range)
        slots.push(slot)
      }
    }
    if (slots.length === 0 || i + 1 >= args.argc) return errors.syntax
    const id = readId(args, i + 1)
    const target = cluster.node(id)
    if (target === null) return `ERR ${NAME.test(id) ? 'Unknown' : 'Invalid'} node name: ${id}`
    wishes.push({ slots: slots.sort((a, b) => a - b), target })
  }
  return wishes
}

/** One step of the protocol in `import.ts`; returns a status or an error. */
function synchronise({ client, node }: NodeContext, args: Args): string {
  const migrations = node.slotMigrations!
  if (args.is(2, 'DATA') && args.argc === 4) {
    const job = migrations.importOf(client)
    if (job === undefined || !job.isOpen) return `ERR ${job?.message || 'This connection imports no slots'}`
    job.take(args.view(3))
    return job.isOver ? `ERR ${job.message}` : 'OK'
  }
  if (args.is(2, 'ESTABLISH') || args.is(2, 'CONF') || (args.is(2, 'BEGIN') && args.argc === 6)) {
    return 'ERR Holdfast imports slots atomically only from its own version: use redis-cli --cluster'
  }
  if ((args.argc !== 8 && args.argc !== 10) || !NAME.test(readId(args, 4))) return errors.syntax
  const request: SourceRequest = {
    client,
    sourceId: readId(args, 3),
    name: readId(args, 4),
    targetId: readId(args, 5),
    shardId: readId(args, 6),
  }
  const slots = args.is(2, 'BEGIN') && args.argc === 8 ? parseRanges(args.text(7)) : null
  if (slots !== null)
    return (
      migrations.beginImport(request, slots) ??
      (migrations.importOf(client)!.takesChunks ? 'OK CHUNKS' : 'OK')
    )
  const slot = args.is(2, 'COMMIT') ? slotArgument(args, 7) : null
  const offer = args.argc === 10 ? readOffer(args) : null
  if (slot === null || offer === undefined) return errors.syntax
  // The reason may quote the stream.
  return migrations.commitImport(request, slot, offer).replace(/[\r\n]/g, ' ')
}

function readOffer(args: Args): Offer | undefined {
  const [version, slots] = [args.int64(8) ?? 0n, parseRanges(args.text(9))]
  return slots === null || version <= 0n || version > VERSION_MAX ? undefined : { slots, version }
}

export function migrateSlots({ node, reply }: NodeContext, args: Args, cluster: Cluster): void {
  const migrations = node.slotMigrations!
  const wishes = readWishes(args, cluster)
  if (typeof wishes === 'string') return reply.error(wishes)
  for (const { slots, target } of wishes) {
    const refusal = migrations.exportRefusal(slots, target)
    if (refusal !== null) return reply.error(refusal)
  }
  for (const { slots, target } of wishes) migrations.beginExport(slots, target)
  reply.ok()
}

export function replyMigrations({ node, reply }: NodeContext): void {
  const { jobs } = node.slotMigrations!
  reply.array(jobs.length)
  for (const job of jobs.toReversed()) {
    const fields = Object.entries({
      name: job.name,
      operation: job.operation,
      slot_ranges: formatRanges(job.slots),
      target_node: job.targetId,
      source_node: job.sourceId,
      create_time: Math.floor(job.createdAt / 1000),
      last_update_time: Math.floor(job.updatedAt / 1000),
      last_ack_time: Math.floor(job.heardAt / 1000),
      state: job.state,
      message: job.message,
      cow_size: 0,
      remaining_repl_size: job.remaining(),
    })
    reply.map(fields.length)
    for (const [name, value] of fields) {
      reply.bulkText(name)
      if (typeof value === 'string') reply.bulkText(value)
      else reply.integer(value)
    }
  }
}

export function syncSlots(ctx: NodeContext, args: Args): void {
  // A Valkey primary tells its replicas of its imports. Their keys come as ordinary commands.
  if (ctx.client.has(clientState.master)) return ctx.reply.ok()
  const line = ctx.inTransaction ? 'ERR Command not allowed inside a transaction' : synchronise(ctx, args)
  if (/^(OK|TAKING|DONE|ABORTED)\b/.test(line)) ctx.reply.status(line)
  else ctx.reply.error(line)
}
