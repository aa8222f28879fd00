/** The tasks for requests that concern several shards. Their parts run concurrently, and not atomically. */
import type { CommandEntry } from '../../../shared/command/entry.ts'
import type { Merge } from '../../../shared/command/route.ts'
import { Args } from '../../../shared/resp/args.ts'
import { crossSlotError } from '../../../shared/resp/proxy-shards.ts'
import type { Segment } from './assembler.ts'
import { Call, isErrorReply } from './call.ts'
import { asksForMaxmemory, dividedAmong, mergeConfig } from './config.ts'
import { asksForKeyspace, isAboutOneProcess, mergeInfo } from './info.ts'
import type { Leg } from './leg.ts'
import { failureOf, lengthOf, merged, mergeTexts, newest } from './merge.ts'
import { ANY_SLOT, keysOf, type Part, splitBySlot } from './routes.ts'
import type { ClusterShard } from './slot-map.ts'
import { ask, askAll, type ClientContext, refuse, type Task } from './task.ts'

export const SPAN_REMEDY = ". For a cache, the proxy's 'cross-shard-writes yes' is enough"

const INFO_SKIP_AFTER_MS = 1000
const SCRIPT_SKIP_AFTER_MS = 5000
/** The commands that list the newest entries of a log, each with the place of the time in an entry. */
const LOGS = new Map([
  ['slowlog|get', 1],
  ['commandlog|get', 1],
  ['acl|log', -1],
])
/** How many they list unless the request says. */
const LOG_ENTRIES = 10

/** In the order of the shards' slots. */
export type ShardReplies = Map<ClusterShard, Uint8Array>

export function mergeOf({ route }: CommandEntry): Merge {
  return route!.slice(route!.indexOf(':') + 1) as Merge
}

/** MGET, DEL and the like: sends one request for each slot among the keys, and merges the replies. */
export function* split(ctx: ClientContext, entry: CommandEntry, args: Args): Task {
  const parts = splitBySlot(entry, args)
  if (parts.length > 1 && entry.route!.startsWith('split-atomic') && !ctx.shards.spansShards) {
    const keys = keysOf(entry, args)
    const nameOf = ({ places }: Part): string => args.text(keys[places[0]!]!)
    return yield* refuse(ctx, crossSlotError([nameOf(parts[0]!), nameOf(parts[1]!)]) + SPAN_REMEDY)
  }
  const { taskReplies } = ctx.output
  const merge = mergeOf(entry)
  const calls = parts.map(({ slot }) => new Call(slot))
  if (merge === 'order') taskReplies.allowStreaming({ calls, elements: () => inOrderOfKeys(parts, calls) })
  yield* askAll(ctx, parts, calls)
  if (taskReplies.isStreaming) return
  const replies = calls.map(({ reply }) => reply)
  ctx.output.reply(merged(merge, replies, parts))
}

function inOrderOfKeys(parts: readonly Part[], calls: readonly Call[]): Segment[] {
  const elements: Segment[] = new Array(parts.reduce((sum, { places }) => sum + places.length, 0))
  for (const [i, { places }] of parts.entries()) {
    const segment = { call: calls[i]!, values: 1 }
    for (const place of places) elements[place] = segment
  }
  return elements
}

/** Concatenates the calls' arrays. The total length is known only when each of them has begun to arrive. */
function oneAfterAnother(calls: readonly Call[]): Segment[] | null {
  if (calls.some(({ pieces }) => pieces === null)) return null
  return calls.map(call => ({ call, values: lengthOf(call.pieces![0]!) }))
}

/**
 * How long a shard must have been unavailable before a request is answered without it. Client libraries send
 * INFO, CONFIG GET and SCRIPT when they connect and wait for the reply, so one shard that is down would block
 * new clients of all shards. The proxy loads a skipped script later, but only for its own clients, so SCRIPT
 * waits long enough for a usual failover.
 */
function skipAfterMsOf({ name }: CommandEntry, args: Args): number {
  if (name === 'script|load' || name === 'script|exists') return SCRIPT_SKIP_AFTER_MS
  const isReport = name === 'config|get' || (name === 'info' && !asksForKeyspace(args))
  return isReport ? INFO_SKIP_AFTER_MS : Number.POSITIVE_INFINITY
}

export function* toAllShards(ctx: ClientContext, entry: CommandEntry, args: Args): Task {
  const { output, shards } = ctx
  const request = entry.name === 'config|set' ? dividedAmong(shards.map.owners.length, args) : args
  if (entry.name === 'script|load' && ctx.isLoggedIn) shards.scripts.note(args, 2)
  const replies = yield* askShards(ctx, entry, request, mergeOf(entry) === 'concat' && !LOGS.has(entry.name))
  if (output.taskReplies.isStreaming) return
  if (entry.name === 'script|flush' && !replies.values().every(isErrorReply)) shards.scripts.clear()
  output.reply(wholeOf(ctx, entry, args, replies))
}

/**
 * Sends a request to every shard that has slots, until each has answered or may be skipped.
 *
 * If a slot moved between the answers of two shards, KEYS, DBSIZE or a flush would cover it twice or not at
 * all. So PROXY SLOTS precedes these: a shard runs the request only if it has exactly the slots in our map,
 * and it is asked again if its slots change before all shards have answered.
 * @param mayStream the replies are lists, which may be passed on as they arrive; nothing is returned then
 */
export function* askShards(
  ctx: ClientContext,
  entry: CommandEntry,
  args: Args,
  mayStream = false,
): Task<ShardReplies> {
  if (needsOnlyOneShard(entry, args)) return yield* askOneShard(ctx, args)
  const { legs, output, shards } = ctx
  const isAboutKeys = entry.route!.startsWith('slots')
  const asked = new Map<ClusterShard, { readonly slots: string; readonly call: Call }>()
  const slotsOf = ({ slots }: ClusterShard): string => (isAboutKeys ? String(slots) : '')
  const skipAfterMs = skipAfterMsOf(entry, args)
  const hasAnswered = (shard: ClusterShard): boolean => asked.get(shard)?.call.isAnswered === true
  const isSkipped = (shard: ClusterShard): boolean =>
    shard.isUnavailableFor(skipAfterMs) && shards.map.owners.some(each => !each.isUnavailableFor(skipAfterMs))
  const isDue = (shard: ClusterShard): boolean =>
    hasAnswered(shard) ? asked.get(shard)!.slots !== slotsOf(shard) : !isSkipped(shard)
  while (shards.map.owners.some(isDue)) {
    for (const shard of shards.map.owners.filter(isDue)) {
      const leg = legs.outsideMulti(shard)
      if (isAboutKeys) legs.send(leg, Args.of('PROXY', 'SLOTS', slotsOf(shard)))
      if (entry.name === 'script|exists') for (let i = 2; i < args.argc; i++) legs.loadScript(leg, args, i)
      asked.set(shard, { slots: slotsOf(shard), call: legs.send(leg, args) })
      if (!shard.isUnavailableFor(skipAfterMs)) for (const call of leg.calls) call.skipAfterMs = skipAfterMs
    }
    const calls = shards.map.owners.flatMap(shard => asked.get(shard)?.call ?? [])
    if (mayStream) output.taskReplies.allowStreaming({ calls, elements: () => oneAfterAnother(calls) })
    yield
    if (output.taskReplies.isStreaming) return new Map()
  }
  return new Map(shards.map.owners.filter(hasAnswered).map(shard => [shard, asked.get(shard)!.call.reply]))
}

/**
 * Clients and tools send INFO SERVER, INFO CLUSTER and CONFIG GET to discover the deployment, so these must
 * not wait for a shard that is down. A healthy shard is asked, which also checks the user's permissions.
 */
function needsOnlyOneShard({ name }: CommandEntry, args: Args): boolean {
  return name === 'info' ? isAboutOneProcess(args) : name === 'config|get' && !asksForMaxmemory(args)
}

function* askOneShard(ctx: ClientContext, args: Args): Task<ShardReplies> {
  const { legs, shards } = ctx
  const choose = (): Leg =>
    legs.outsideMulti(shards.map.owners.find(({ isHealthy }) => isHealthy) ?? shards.anyShard())
  const { leg, reply } = yield* ask(ctx, args, ANY_SLOT, choose)
  return new Map([[leg.shard, reply]])
}

/** The reply that one server would give in place of those of the shards. */
export function wholeOf(
  { shards }: ClientContext,
  entry: CommandEntry,
  args: Args,
  all: ShardReplies,
): Uint8Array {
  const { census, host, map } = shards
  const merge = mergeOf(entry)
  const replies = [...all.values()]
  const failure = failureOf(merge, replies)
  if (failure !== undefined) return failure
  if (entry.name === 'config|get') return mergeConfig(replies, args, map.owners.length)
  const timeAt = LOGS.get(entry.name)
  if (timeAt !== undefined) return newest(replies, args.argc > 2 ? args.integer(2) : LOG_ENTRIES, timeAt)
  if (merge === 'random') replies.push(...replies.splice(0, host.ports.random.below(replies.length)))
  if (merge !== 'info') return merged(merge, replies)
  const missing = isAboutOneProcess(args) ? 0 : map.owners.filter(shard => !all.has(shard)).length
  const own = { ...host.details(), subscribers: census.subscribers.size }
  return mergeTexts(replies, texts => mergeInfo(texts, map.owners, missing, own))
}

/**
 * WAIT and WAITAOF go to the shards that this client has used. A shard without slots is left out, because its
 * writes were already safe when the slots moved away.
 */
export function* toUsedShards(ctx: ClientContext, entry: CommandEntry, args: Args): Task {
  const { legs, output } = ctx
  for (;;) {
    const used = [...legs.main.values()].filter(({ shard }) => shard.slots.length > 0)
    const calls = (used.length > 0 ? used : [legs.anyLeg()]).map(leg => legs.send(leg, args))
    yield
    const replies = calls.filter(({ isAnswered }) => isAnswered).map(({ reply }) => reply)
    if (replies.length === calls.length) return output.reply(merged(mergeOf(entry), replies))
  }
}
