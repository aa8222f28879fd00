/**
 * Makes intersections and unions. As in Redis, a group at the start takes in the clauses after it, and from
 * dialect 2 on one in second place takes in the first. That shows in a slop and in some scores. Departs from
 * Redis: a group with attributes takes in nothing, so they hold only for what they were written for.
 */
import type { QueryOptions } from './options.ts'
import type { Node } from './tree.ts'

export class Groups {
  private readonly options: QueryOptions
  /** Redis puts the first clause after the parts of the second, even if the query asks for an order. */
  private readonly keepsOrder: boolean
  /** Those that have neither fields nor attributes of their own. */
  private readonly open = new Set<Node | null>()

  constructor(options: QueryOptions, keepsOrder: boolean) {
    this.keepsOrder = keepsOrder
    this.options = options
  }

  /** Null stands for a clause that has only stop words. */
  of(is: 'and' | 'or', found: readonly (Node | null)[]): Node | null {
    const { dialect, isInOrder, slop } = this.options
    const given = found.filter(each => each !== null)
    if (given.length <= 1) return given[0] ?? null
    const [first, second, ...rest] = given as [Node, Node, ...Node[]]
    const inside = (node: Node): readonly Node[] | null =>
      node.is === is && 'parts' in node && this.open.delete(node) ? node.parts : null
    const leading = inside(first)
    const following = leading === null && dialect > 1 ? inside(second) : null
    let parts = given
    if (leading !== null) parts = [...leading, second, ...rest]
    else if (following !== null)
      parts = !this.keepsOrder ? [...following, first, ...rest] : [first, ...following, ...rest]
    const group: Node = is === 'or' ? { is, parts } : { is, parts, slop, isInOrder }
    this.open.add(group)
    return group
  }

  closed(node: Node | null): Node | null {
    this.open.delete(node)
    return node
  }
}
