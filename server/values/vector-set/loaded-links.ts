/**
 * Links the nodes of a vector set while they are loaded. A file names each link at both of its ends, by IDs.
 * It is made when the later end arrives, so the graph has mutual links whatever the file says. A sum of
 * hashes shows whether the earlier ends named the same links.
 */
import { hashBytes } from '../../../shared/bytes/hash.ts'
import type { Source } from '../paged/paged-type.ts'
import type { VectorSet } from './vector-set.ts'

/** A Map has at most 2^24 entries, so IDs are spread over several. */
const MAPS = 16

const link = new Float64Array(3)
const linkBytes = new Uint8Array(link.buffer)

function hashOf(earlier: number, later: number, level: number): number {
  link[0] = earlier
  link[1] = later
  link[2] = level
  return hashBytes(linkBytes, 0, linkBytes.length)
}

export class LoadedLinks {
  private readonly source: Source
  /** So many of the first nodes have their number plus 1 as ID, as all have in our files. */
  private inOrder = 0
  private readonly nodes: Map<number, number>[] = []
  private balance = 0
  /** Links for which one end had no room: Redis lets a list grow beyond its size. */
  private readonly surplus: { node: number; level: number; id: number; distance: number }[] = []

  constructor(source: Source) {
    this.source = source
  }

  /** Takes the node that was appended last, with the IDs of its neighbors on each level. */
  add(set: VectorSet, id: number, lists: readonly (readonly number[])[]): void {
    const node = set.size - 1
    if (this.nodeOf(id) !== undefined) this.source.fail('two elements have the same ID')
    if (node === this.inOrder && id === node + 1) this.inOrder++
    else (this.nodes[id % MAPS] ??= new Map()).set(id, node)
    set.points.aim(node)
    for (const [level, list] of lists.entries()) {
      for (const otherId of list) {
        const other = this.nodeOf(otherId)
        const hash = other === undefined ? hashOf(id, otherId, level) : -hashOf(otherId, id, level)
        this.balance = (this.balance + hash) | 0
        if (other !== undefined) this.join(set, node, level, other)
      }
    }
  }

  finish({ graph: { links, wiring } }: VectorSet): void {
    if (this.balance !== 0) this.source.fail('links are not mutual')
    for (const { node, level, id, distance } of this.surplus) {
      if (links.find(node, level, id) >= 0 || wiring.connect(node, level, { id, distance })) continue
      wiring.connect(id, level, { id: node, distance })
    }
  }

  private join({ points, graph: { links } }: VectorSet, node: number, level: number, id: number): void {
    if (id === node || links.levelOf(id) < level || links.find(node, level, id) >= 0)
      this.source.fail('an impossible link')
    const distance = points.distance(id)
    if (links.isFull(node, level) || links.isFull(id, level)) this.surplus.push({ node, level, id, distance })
    else links.join(node, level, id, distance)
  }

  private nodeOf(id: number): number | undefined {
    return id >= 1 && id <= this.inOrder ? id - 1 : this.nodes[id % MAPS]?.get(id)
  }
}
