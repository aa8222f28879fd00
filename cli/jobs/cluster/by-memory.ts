/**
 * Plans the moves that even out the bytes of the shards. A large slot moves only if that relieves its shard
 * noticeably. The small ones then fill the shards up to one level, which a shard with a very large slot may
 * exceed. They move in ranges, with the empty slots between them, because clients fetch every range.
 */
import { type Holding, type Move, planEmptying } from './plan.ts'

/** Of the mean bytes of a shard: a slot above the first is large, and an excess below the second may stay. */
const [LARGE, TOLERANCE] = [0.005, 0.01]
/** The least share of its bytes by which the move of a large slot must relieve its shard. */
const WORTHWHILE = 0.1

interface Shard extends Holding {
  /** The large slots that it will have, and their bytes. */
  readonly large: Set<number>
  base: number
  /** With the small ones. */
  bytes: number
}

/** @param sizes the bytes of each slot. Some weight must be above 0. */
export function planByMemory(holdings: readonly Holding[], sizes: ArrayLike<number>): Move[] {
  const sum = (slots: Iterable<number>): number => [...slots].reduce((all, slot) => all + sizes[slot]!, 0)
  const total = sum(holdings.flatMap(({ slots }) => slots))
  if (total === 0) return holdings.some(({ weight }) => weight === 0) ? planEmptying(holdings) : []
  const mean = total / holdings.filter(({ weight }) => weight > 0).length
  const isLarge = (slot: number): boolean => sizes[slot]! > LARGE * mean
  const shards = holdings.map((holding): Shard => {
    const large = new Set(holding.slots.filter(isLarge))
    return { ...holding, large, base: sum(large), bytes: sum(holding.slots) }
  })
  const takers = shards.filter(({ weight }) => weight > 0)
  const goals = new Map<number, string>()
  const give = (slot: number, from: Shard, to: Shard): void => {
    goals.set(slot, to.id)
    from.bytes -= sizes[slot]!
    to.bytes += sizes[slot]!
    if (!from.large.delete(slot)) return
    to.large.add(slot)
    from.base -= sizes[slot]!
    to.base += sizes[slot]!
  }

  for (;;) {
    const level = levelOf(takers, total)
    const crowded = shards.filter(({ base, weight }) => base > weight * level + (weight && TOLERANCE * mean))
    const relief = crowded.map(from => bestRelief(from, takers, sizes)).find(Boolean)
    if (relief === undefined) break
    give(...relief)
  }

  const level = levelOf(takers, total)
  const excess = ({ base, bytes, weight }: Shard): number => bytes - Math.max(base, weight * level)
  const isUneven = shards.some(shard => excess(shard) > TOLERANCE * mean)
  const donors = shards.filter(shard => shard.weight === 0 || (isUneven && excess(shard) > 0))
  const open = takers.filter(shard => !donors.includes(shard)).sort((a, b) => excess(a) - excess(b))
  for (const from of donors) {
    const small = from.slots.filter(slot => !isLarge(slot))
    const first = small.findIndex(slot => sizes[slot]! > 0)
    // From the top, so that the ranges stay whole. A shard that stays gives no slots that make no room.
    for (const slot of (from.weight === 0 ? small : small.slice(first)).reverse()) {
      if (from.weight > 0 && excess(from) + 0.5 < Math.max(1, sizes[slot]!)) break
      if (open.length > 1 && excess(open[0]!) >= 0) open.shift()
      give(slot, from, open[0] ?? takers[0]!)
    }
  }
  return movesTo(holdings, slot => goals.get(slot))
}

/** The bytes for each unit of weight, when the small slots have gone wherever there is most room. */
function levelOf(shards: readonly Shard[], total: number): number {
  const level = total / shards.reduce((sum, { weight }) => sum + weight, 0)
  const below = shards.filter(({ base, weight }) => base <= weight * level)
  if (below.length === shards.length || below.length === 0) return level
  const above = shards.filter(shard => !below.includes(shard))
  return levelOf(below, total - above.reduce((sum, { base }) => sum + base, 0))
}

/** The move of a large slot after which the fuller of the two shards has the least. */
function bestRelief(
  from: Shard,
  takers: readonly Shard[],
  sizes: ArrayLike<number>,
): [slot: number, from: Shard, to: Shard] | undefined {
  let best: { slot: number; to: Shard; peak: number } | undefined
  for (const slot of from.large) {
    const size = sizes[slot]!
    for (const to of takers.filter(each => each !== from)) {
      const peak = Math.max(from.weight && (from.base - size) / from.weight, (to.base + size) / to.weight)
      const helps = from.base - peak * from.weight > WORTHWHILE * size
      const isBetter =
        best === undefined || peak < best.peak || (peak === best.peak && to.bytes < best.to.bytes)
      if (helps && isBetter) best = { slot, to, peak }
    }
  }
  return best && [best.slot, from, best.to]
}

/** @param goalOf the ID of the holding that a slot shall be in; undefined for where it is */
export function movesTo(holdings: readonly Holding[], goalOf: (slot: number) => string | undefined): Move[] {
  return holdings.flatMap(({ id: from, slots: all }) =>
    [...Map.groupBy(all, slot => goalOf(slot) ?? from)]
      .filter(([to]) => to !== from)
      .map(([to, slots]) => ({ from, to, slots })),
  )
}
