/** Which node gets which role, and which slots move where. Nothing here talks to a node. */
import { SLOT_COUNT } from '../../../shared/bytes/key-slot.ts'

export interface Holding {
  readonly id: string
  /** In ascending order. */
  readonly slots: readonly number[]
  readonly weight: number
}

export interface Move {
  readonly from: string
  readonly to: string
  /** In ascending order. */
  readonly slots: readonly number[]
}

/** The slots of each of so many shards of a new cluster. */
export function evenSlots(shards: number): number[][] {
  const first = (shard: number): number => Math.round((shard * SLOT_COUNT) / shards)
  return Array.from({ length: shards }, (_, shard) =>
    Array.from({ length: first(shard + 1) - first(shard) }, (_, at) => first(shard) + at),
  )
}

/** What can fail as a whole. Nodes without a zone count as one zone. */
export interface Location {
  readonly zone: string
  readonly host: string
}

/**
 * Divides nodes into shards of `1 + replicas`, the primary first. No shard has a zone or a host twice if that
 * is possible, and the primaries are spread too. Where the locations do not decide, the first nodes are the
 * primaries.
 */
export function placeNodes<Node extends Location>(nodes: readonly Node[], replicas: number): Node[][] {
  const count = nodes.length / (1 + replicas)
  const byLocation = [...Map.groupBy(nodes, ({ zone }) => zone).values()].flatMap(inZone =>
    [...Map.groupBy(inZone, ({ host }) => host).values()].flat(),
  )
  const primaries: Node[] = []
  return Array.from({ length: count }, (_, shard) => {
    const dealt = byLocation.filter((_, at) => at % count === shard)
    const primary = dealt.toSorted((a, b) => compareCrowds([a, primaries], [b, primaries]))[0]!
    primaries.push(primary)
    return [primary, ...dealt.filter(node => node !== primary)]
  })
}

/**
 * The shard for a new replica: of those with the fewest nodes, the one with the fewest in its zone, and then
 * on its host.
 */
export function placeReplica<Shard extends { readonly locations: readonly Location[] }>(
  replica: Location,
  shards: readonly Shard[],
): Shard {
  return shards.toSorted(
    (a, b) =>
      a.locations.length - b.locations.length ||
      compareCrowds([replica, a.locations], [replica, b.locations]),
  )[0]!
}

type Crowd = readonly [location: Location, others: readonly Location[]]

/** Negative if the first location shares its zone, or else its host, with fewer others than the second. */
function compareCrowds(a: Crowd, b: Crowd): number {
  const sharing = ([location, others]: Crowd, level: keyof Location): number =>
    others.filter(other => other[level] === location[level]).length
  return sharing(a, 'zone') - sharing(b, 'zone') || sharing(a, 'host') - sharing(b, 'host')
}

/** The fewest moves after which the slots are divided by weight. Some weight must be above 0. */
export function planBalance(holdings: readonly Holding[]): Move[] {
  const quotas = quotasOf(holdings)
  const surplus = holdings.map(({ id, slots }, at) => ({ id, slots: slots.slice(quotas[at]) }))
  const moves: Move[] = []
  for (const [at, { id: to, slots }] of holdings.entries()) {
    let lacking = quotas[at]! - slots.length
    for (const donor of surplus) {
      const given = donor.slots.splice(0, Math.max(0, lacking))
      if (given.length > 0) moves.push({ from: donor.id, to, slots: given })
      lacking -= given.length
    }
  }
  return moves
}

/** Moves only the slots of those without weight, to those that have the fewest. */
export function planEmptying(holdings: readonly Holding[]): Move[] {
  const quotas = quotasOf(holdings)
  const involved = holdings.filter(({ slots, weight }, at) => weight === 0 || slots.length <= quotas[at]!)
  return involved.length === holdings.length ? planBalance(holdings) : planEmptying(involved)
}

/** What rounding leaves over stays where it is if it can, so a balanced cluster has no plan. */
function quotasOf(holdings: readonly Holding[]): number[] {
  const total = holdings.reduce((sum, { slots }) => sum + slots.length, 0)
  const weights = holdings.reduce((sum, { weight }) => sum + weight, 0)
  const shares = holdings.map(({ weight }) => (total * weight) / weights)
  const quotas = shares.map(Math.floor)
  const above = (at: number): number => holdings[at]!.slots.length - quotas[at]!
  const takers = [...holdings.keys()]
    .filter(at => shares[at]! > quotas[at]!)
    .sort((a, b) => above(b) - above(a))
  const left = total - quotas.reduce((sum, quota) => sum + quota, 0)
  for (const at of takers.slice(0, left)) quotas[at]!++
  return quotas
}
