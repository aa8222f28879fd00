/**
 * The time and the traffic of each slot, for CLUSTER SLOT-STATS. While `cluster-slot-stats-enabled` is on,
 * all requests take the engine's long path, which runs them through `call`.
 *
 * A request is counted when it ends, with the time that INFO commandstats has for it. Its output is its reply
 * and what it sends to the replicas.
 */
import { keySlot, SLOT_COUNT } from '../../../shared/bytes/key-slot.ts'
import { latin1 } from '../../../shared/bytes/text.ts'
import { type Client, clientState } from '../../../shared/client/client.ts'
import type { CommandEntry } from '../../../shared/command/entry.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { bulkSize, encodedSize, headSize } from '../../../shared/resp/sizes.ts'
import { NO_SLOT, slotOfRequest } from '../../engine/request-slot.ts'
import type { MeasuredEngine, SlotMeter } from '../../engine/router.ts'
import type { Server } from '../../engine/server.ts'

const DIRECTIVE = 'cluster-slot-stats-enabled'
/** The metrics, each with the word of the directive that selects it. */
const KINDS = { 'cpu-usec': 'cpu', 'network-bytes-in': 'net', 'network-bytes-out': 'net' }
const MULTI_BYTES = headSize(1) + bulkSize('MULTI'.length)
const SELECT_BYTES = headSize(2) + bulkSize('SELECT'.length) + bulkSize(1)
/** A message of a shard channel, without the channel and the text. */
const MESSAGE_BYTES = headSize(3) + bulkSize('smessage'.length)

/** What a request has used so far. */
interface Usage {
  slot: number
  usec: number
  bytesIn: number
  bytesOut: number
}

export class SlotStats implements SlotMeter {
  enabled = false
  onSwitched: () => void = () => {}
  /** The measured figures by their names, each with a number per slot. */
  readonly metrics = new Map<string, Float64Array>()
  private readonly server: Server
  private running: Usage | null = null
  /** The requests of blocked clients. */
  private waiting = new WeakMap<Client, Usage>()

  constructor(server: Server) {
    this.server = server
    this.configure()
    server.store.onChange([DIRECTIVE], () => this.configure())
    server.onResetStats.push(() => this.keepOnly(() => false))
  }

  private configure(): void {
    const { metrics } = this
    const { store, logger } = this.server
    const chosen = store.list(DIRECTIVE)
    const before = new Map(metrics)
    metrics.clear()
    for (const [name, kind] of Object.entries(KINDS)) {
      const wanted = chosen.includes('yes') || chosen.includes(kind)
      if (wanted) metrics.set(name, before.get(name) ?? new Float64Array(SLOT_COUNT))
    }
    this.enabled = metrics.size > 0
    this.waiting = new WeakMap()
    this.onSwitched()
    if (chosen.includes('mem'))
      logger.warning(`'${DIRECTIVE} mem' has no effect: memory is not counted by slot`)
  }

  call(engine: MeasuredEngine, client: Client, entry: CommandEntry, args: Args, again: boolean): void {
    const { reply, replicationLog, confirmation } = this.server
    const usage = (again ? this.waiting.get(client) : undefined) ?? usageOf(client, entry, args)
    // Brief calls share a reading of the clock, unless it is read around them.
    engine.timer.settle()
    const { usec } = entry
    const { end, selected } = replicationLog
    const made = reply.made + reply.pos
    this.running = usage
    engine.call(client, entry, args)
    this.running = null
    engine.timer.settle()
    // Rounded as INFO does, so that the slots add up to it. A transaction may have reset it.
    usage.usec += Math.max(0, Math.round(entry.usec) - Math.round(usec))
    if (!reply.muted) usage.bytesOut += (reply.made + reply.pos - made) >>> 0
    const logged = replicationLog.end - end - (replicationLog.selected === selected ? 0 : SELECT_BYTES)
    usage.bytesOut += Math.max(0, logged) * confirmation.replicas.size
    if (client.has(clientState.blocked)) return void this.waiting.set(client, usage)
    if (again) this.waiting.delete(client)
    this.count(usage)
    if (client.has(clientState.replying))
      engine.largeReplies.follow(client, bytes => this.add('network-bytes-out', usage.slot, bytes))
  }

  /** The running script has used a key of the only slot that it may use. */
  bind(slot: number): void {
    if (this.running?.slot === NO_SLOT) this.running.slot = slot
  }

  answered(client: Client, bytes: number): void {
    const usage = this.waiting.get(client)
    if (usage !== undefined) usage.bytesOut += bytes
  }

  ended(client: Client, usec: number): void {
    const usage = this.waiting.get(client)
    if (usage === undefined) return
    this.waiting.delete(client)
    usage.usec += Math.round(usec)
    this.count(usage)
  }

  /** A message goes to our subscribers of a shard channel. */
  published(channel: Uint8Array, message: Uint8Array): void {
    if (!this.enabled) return
    const bytes = MESSAGE_BYTES + bulkSize(channel.length) + bulkSize(message.length)
    const receivers = this.server.pubsub.shardNumsub(latin1(channel))
    this.add('network-bytes-out', keySlot(channel, 0, channel.length), bytes * receivers)
  }

  private count({ slot, usec, bytesIn, bytesOut }: Usage): void {
    this.add('cpu-usec', slot, usec)
    this.add('network-bytes-in', slot, bytesIn)
    this.add('network-bytes-out', slot, bytesOut)
  }

  private add(name: keyof typeof KINDS, slot: number, amount: number): void {
    const figures = this.metrics.get(name)
    if (figures !== undefined && slot >= 0) figures[slot]! += amount
  }

  /** Resets the figures of all other slots. */
  keepOnly(keeps: (slot: number) => boolean): void {
    for (const figures of this.metrics.values()) {
      for (let slot = 0; slot < SLOT_COUNT; slot++) if (figures[slot] !== 0 && !keeps(slot)) figures[slot] = 0
    }
  }
}

/** Before a request runs. EXEC stands for its whole transaction. */
function usageOf(client: Client, entry: CommandEntry, args: Args): Usage {
  const isInline = args.end === 0 && args === client.parser.args
  const bytesIn = isInline ? args.extent() + args.argc + 1 : encodedSize(args)
  const usage = { slot: slotOfRequest(entry, args, client.db), usec: 0, bytesIn, bytesOut: 0 }
  if (entry.name !== 'exec' || client.queue === null) return usage
  usage.bytesIn += MULTI_BYTES
  for (const queued of client.queue) {
    if (usage.slot === NO_SLOT) usage.slot = slotOfRequest(queued.entry, queued.args, client.db)
    usage.bytesIn += encodedSize(queued.args)
  }
  return usage
}
