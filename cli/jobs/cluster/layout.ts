/** Where the nodes of a cluster go when its hosts or its number of shards change. */
import type { Place } from '../../core/deployment/model.ts'

/** The nodes of each shard. No shard has a host twice. */
export type Layout = readonly (readonly Place[])[]

/** A shard has the same index in both, so the last ones are added or removed. */
export interface LayoutChange {
  readonly from: Layout
  readonly to: Layout
}

/**
 * Moves few nodes, and leaves all hosts with the same number, give or take one.
 * @param hosts at least as many as a shard has nodes
 * @param newNode returns another port with each call for a host
 */
export function changeLayout(
  former: Layout,
  hosts: readonly string[],
  shards: number,
  newNode: (host: string) => Place,
): LayoutChange {
  const homeless = (shard: readonly Place[]): number =>
    shard.filter(({ host }) => !hosts.includes(host)).length
  const from = shards < former.length ? former.toSorted((a, b) => homeless(a) - homeless(b)) : former
  // The host of each node; '' until a new one has got one.
  const homes = Array.from({ length: shards }, (_, shard) =>
    from[0]!.map((_, at) => from[shard]?.[at]?.host ?? ''),
  )
  const loads = new Map(hosts.map(host => [host, homes.filter(shard => shard.includes(host)).length]))
  const loadOf = (host: string): number => loads.get(host) ?? Infinity
  const byLoad = (): string[] => hosts.toSorted((a, b) => loadOf(a) - loadOf(b))
  const move = (shard: string[], old: string, host: string): void => {
    shard[shard.indexOf(old)] = host
    loads.set(old, loadOf(old) - 1).set(host, loadOf(host) + 1)
  }
  for (const shard of homes)
    for (const old of shard.filter(host => !hosts.includes(host)))
      move(shard, old, byLoad().find(host => !shard.includes(host))!)
  for (;;) {
    const [least, most] = [byLoad()[0]!, byLoad().at(-1)!]
    if (loadOf(most) - loadOf(least) < 2) break
    move(homes.findLast(shard => shard.includes(most) && !shard.includes(least))!, most, least)
  }
  const to = homes.map((shard, at) =>
    shard.map(host => from[at]?.find(node => node.host === host) ?? newNode(host)),
  )
  return { from, to }
}
