/** The errands for requests that concern several shards. Their parts run at once, and are not atomic. */
import type { CommandEntry } from '../../../shared/command/entry.ts'
import type { Merge } from '../../../shared/command/route.ts'
import { Args } from '../../../shared/resp/args.ts'
import { crossSlotError } from '../../../shared/resp/proxy-shards.ts'
import type { Stretch } from './assembly.ts'
import { Call, isErrorReply } from './call.ts'
import { ask, askAll, type Conversation, type Errand, refuse } from './errand.ts'
import { asksForKeyspace, mergeInfo } from './info.ts'
import type { Leg } from './leg.ts'
import { failureOf, lengthOf, merged, mergeTexts } from './merge.ts'
import { ANY_SLOT, keysOf, type Part, splitBySlot } from './routes.ts'
import type { ClusterShard } from './slot-map.ts'

export const SPAN_REMEDY = ", or give the proxy 'cross-shard-writes yes'"

const INFO_PATIENCE_MS = 1000
const SCRIPT_PATIENCE_MS = 5000

export function mergeOf({ route }: CommandEntry): Merge {
  return route!.slice(route!.indexOf(':') + 1) as Merge
}

export function* split(talk: Conversation, entry: CommandEntry, args: Args): Errand {
  const parts = splitBySlot(entry, args)
  if (parts.length > 1 && entry.route!.startsWith('split-atomic') && !talk.shards.spansShards) {
    const keys = keysOf(entry, args)
    const nameOf = ({ places }: Part): string => args.text(keys[places[0]!]!)
    return yield* refuse(talk, crossSlotError([nameOf(parts[0]!), nameOf(parts[1]!)]) + SPAN_REMEDY)
  }
  const { gathered } = talk.output
  const merge = mergeOf(entry)
  const calls = parts.map(({ slot }) => new Call(slot))
  if (merge === 'order') gathered.offer({ calls, elements: () => inOrderOfKeys(parts, calls) })
  yield* askAll(talk, parts, calls)
  if (gathered.hasBegun) return
  const replies = calls.map(({ reply }) => reply)
  talk.output.reply(merged(merge, replies, parts))
}

function inOrderOfKeys(parts: readonly Part[], calls: readonly Call[]): Stretch[] {
  const elements: Stretch[] = new Array(parts.reduce((sum, { places }) => sum + places.length, 0))
  for (const [i, { places }] of parts.entries()) {
    const stretch = { call: calls[i]!, values: 1 }
    for (const place of places) elements[place] = stretch
  }
  return elements
}

/** The length of the whole is known when each of the lists has begun. */
function oneAfterAnother(calls: readonly Call[]): Stretch[] | null {
  if (calls.some(({ pieces }) => pieces === null)) return null
  return calls.map(call => ({ call, values: lengthOf(call.pieces![0]!) }))
}

/**
 * For how long a shard has to be absent before a request does without it. Libraries send these when they
 * connect, and nothing else before the reply. The proxy supplies a script later, but only to its own clients,
 * so a script waits out a usual failover.
 */
function patienceFor({ name }: CommandEntry, args: Args): number {
  if (name === 'script|load' || name === 'script|exists') return SCRIPT_PATIENCE_MS
  return name === 'info' && !asksForKeyspace(args) ? INFO_PATIENCE_MS : Number.POSITIVE_INFINITY
}

/**
 * Ends when each shard of the present map has answered, or can be spared. If the request is about keys, a
 * shard runs it only if it has exactly the slots that the map says, and is asked again if they have changed.
 */
export function* everywhere(talk: Conversation, entry: CommandEntry, args: Args): Errand {
  const { legs, output, shards } = talk
  const merge = mergeOf(entry)
  const isAboutKeys = entry.route!.startsWith('slots')
  const asked = new Map<ClusterShard, { readonly slots: string; readonly call: Call }>()
  const slotsOf = ({ slots }: ClusterShard): string => (isAboutKeys ? String(slots) : '')
  const patienceMs = patienceFor(entry, args)
  const hasAnswered = (shard: ClusterShard): boolean => asked.get(shard)?.call.isAnswered === true
  const isSpared = (shard: ClusterShard): boolean =>
    shard.isAbsentFor(patienceMs) && shards.map.owners.some(each => !each.isAbsentFor(patienceMs))
  const isDue = (shard: ClusterShard): boolean =>
    hasAnswered(shard) ? asked.get(shard)!.slots !== slotsOf(shard) : !isSpared(shard)
  if (entry.name === 'script|load' && talk.isLoggedIn) shards.scripts.note(args, 2)
  while (shards.map.owners.some(isDue)) {
    for (const shard of shards.map.owners.filter(isDue)) {
      const leg = legs.at(shard)
      if (isAboutKeys) legs.send(leg, Args.of('PROXY', 'SLOTS', slotsOf(shard)))
      if (entry.name === 'script|exists') for (let i = 2; i < args.argc; i++) legs.supply(leg, args, i)
      asked.set(shard, { slots: slotsOf(shard), call: legs.send(leg, args) })
      if (!shard.isAbsentFor(patienceMs)) for (const call of leg.calls) call.patienceMs = patienceMs
    }
    const calls = shards.map.owners.flatMap(shard => asked.get(shard)?.call ?? [])
    if (merge === 'concat') output.gathered.offer({ calls, elements: () => oneAfterAnother(calls) })
    yield
    if (output.gathered.hasBegun) return
  }
  const { owners } = shards.map
  const replies = owners.filter(hasAnswered).map(shard => asked.get(shard)!.call.reply)
  if (entry.name === 'script|flush' && !replies.every(isErrorReply)) shards.scripts.clear()
  if (merge === 'random') replies.push(...replies.splice(0, shards.host.ports.random.below(replies.length)))
  if (merge !== 'info') output.reply(merged(merge, replies))
  else replyWithInfo(talk, replies, owners.length - replies.length)
}

/**
 * The INFO by which clients and tools learn what this is, and where the nodes are. It waits for no shard that
 * is down. The first that is well is asked, so that the user's rights count.
 */
export function* introduce(talk: Conversation, args: Args): Errand {
  const { legs, shards } = talk
  const choose = (): Leg => legs.at(shards.map.owners.find(({ isWell }) => isWell) ?? shards.anyShard())
  replyWithInfo(talk, [(yield* ask(talk, args, ANY_SLOT, choose)).reply], 0)
}

function replyWithInfo({ output, shards }: Conversation, replies: Uint8Array[], missing: number): void {
  output.reply(
    failureOf('info', replies) ?? mergeTexts(replies, texts => mergeInfo(texts, shards.map.owners, missing)),
  )
}

/** WAIT and WAITAOF. The writes to a shard that has given up its slots were safe before they moved. */
export function* whereUsed(talk: Conversation, entry: CommandEntry, args: Args): Errand {
  const { legs, output } = talk
  for (;;) {
    const used = [...legs.main.values()].filter(({ shard }) => shard.slots.length > 0)
    const calls = (used.length > 0 ? used : [legs.home()]).map(leg => legs.send(leg, args))
    yield
    const replies = calls.filter(({ isAnswered }) => isAnswered).map(({ reply }) => reply)
    if (replies.length === calls.length) return output.reply(merged(mergeOf(entry), replies))
  }
}
