/** `rebalance --by memory`: measures the slots once, and holds on to the plan that follows from that. */
import { SLOT_COUNT, slotOfDatabase } from '../../../shared/bytes/key-slot.ts'
import type { Cluster, ClusterNode } from '../../core/deployment/model.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import type { Operation } from '../../core/operation/operation.ts'
import { size } from '../../core/output/output.ts'
import { movesTo, planByMemory } from './by-memory.ts'
import { hasSlots, idsOf, infoOf, shardWith } from './nodes.ts'
import type { Move } from './plan.ts'
import { type Planner, planOf, type Weights } from './reshard.ts'

type Step = [cursor: string, keys: number, bytes: number, big: unknown, prefixes: unknown, slots: number[][]]

/** The bytes of the keys and values in each slot. */
export async function measureSlots(op: Operation, { shards }: Cluster): Promise<Float64Array> {
  const sizes = new Float64Array(SLOT_COUNT)
  const measure = async (node: ClusterNode, owned: ReadonlySet<number>): Promise<void> => {
    if (node.answer instanceof Mistake) throw node.answer
    if (!infoOf(node).isOurs)
      throw new Mistake(`${node.where} is Redis or Valkey, and cannot measure its slots.`)
    for (const { db } of infoOf(node).databases) {
      let cursor = '0'
      do {
        const [next, , , , , slots] = await op.ask<Step>(node, 'MEMORY', 'SCAN', db, cursor)
        for (const [slot, more] of slots) if (owned.has(Number(slot))) sizes[Number(slot)]! += Number(more)
        cursor = next
      } while (cursor !== '0')
    }
  }
  await Promise.all(shards.filter(hasSlots).map(({ primary, slots }) => measure(primary, new Set(slots))))
  return sizes
}

/** Half way through, a new plan could choose other slots, or find the rest too small to move. */
export function plannerByMemory(cluster: Cluster, weights: Weights, sizes: Float64Array): Planner {
  const goals = new Map<number, string[]>()
  for (const { to, slots } of planOf(cluster, weights, holdings => planByMemory(holdings, sizes))) {
    // Any of them may be the primary by then.
    const ids = idsOf(shardWith(cluster, to).servers)
    for (const slot of slots) goals.set(slot, ids)
  }
  return holdings =>
    movesTo(holdings, slot => {
      const ids = goals.get(slot)
      const heirs = holdings.filter(({ id }) => ids?.includes(id))
      // A primary that has been replaced looks like a shard without slots for a while.
      const heir = heirs.find(({ slots }) => slots.length > 0) ?? heirs[0]
      if (ids && !heir) throw new Mistake('A shard has left the cluster meanwhile; run this again.')
      return heir?.id
    })
}

/** A line for each shard: what it holds, and what it will. */
export function describeSizes({ shards }: Cluster, moves: readonly Move[], sizes: Float64Array): string[] {
  const sum = (slots: readonly number[]): number => slots.reduce((all, slot) => all + sizes[slot]!, 0)
  return shards.flatMap(({ primary, slots }) => {
    const { id, where } = primary
    const moved = (end: 'from' | 'to'): number =>
      sum(moves.flatMap(move => (move[end] === id ? move.slots : [])))
    const [before, after] = [sum(slots), sum(slots) - moved('from') + moved('to')]
    if (slots.length === 0 && after === 0) return []
    const largest = slots.reduce((a, b) => (sizes[b]! > sizes[a]! ? b : a), slots[0]!)
    const whole = infoOf(primary).databases.find(({ db }) => db > 0 && slotOfDatabase(db) === largest)
    const place = `slot ${largest}${whole ? ` (database ${whole.db})` : ''}`
    const most = 2 * sizes[largest]! > before ? `, ${size(sizes[largest]!)} of that in ${place}` : ''
    return `${where} holds ${size(before)}${most}${after === before ? '' : `, and will hold ${size(after)}`}.`
  })
}
