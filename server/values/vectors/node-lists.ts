/** For each ID a list of nodes. Most have one, which takes a word; a longer list is a column of its own. */
import type { Blocks } from '../paged/blocks.ts'
import { Column } from './column.ts'

export class NodeLists {
  private readonly blocks: Blocks
  /** By ID: 0 for no node, the only node plus 1, or the inverted table of a column. */
  private readonly heads: Column

  constructor(blocks: Blocks) {
    this.blocks = blocks
    this.heads = new Column(blocks, Column.create(blocks), 4)
  }

  /** All IDs are below this. */
  get length(): number {
    return this.heads.length
  }

  countOf(id: number): number {
    const head = id < this.heads.length ? this.heads.get(id) : 0
    return head < 0 ? this.listAt(head).length : Math.min(head, 1)
  }

  get(id: number, ordinal: number): number {
    const head = this.heads.get(id)
    return head < 0 ? this.listAt(head).get(ordinal) : head - 1
  }

  /** `ordinal` is at most the count. */
  set(id: number, ordinal: number, node: number): void {
    const { heads } = this
    while (heads.length <= id) heads.push()
    const head = heads.get(id)
    if (head >= 0 && ordinal === 0) return heads.set(id, 0, node + 1)
    if (head >= 0) heads.set(id, 0, ~Column.create(this.blocks))
    const list = this.listAt(heads.get(id))
    if (head >= 0) list.set(list.push(), 0, head - 1)
    list.set(ordinal < list.length ? ordinal : list.push(), 0, node)
  }

  pop(id: number): void {
    const head = this.heads.get(id)
    if (head < 0) {
      const list = this.listAt(head)
      list.remove(list.length - 1)
      if (list.length > 0) return
      this.blocks.remove(~head)
    }
    this.heads.set(id, 0, 0)
  }

  private listAt(head: number): Column {
    return new Column(this.blocks, ~head, 4)
  }
}
