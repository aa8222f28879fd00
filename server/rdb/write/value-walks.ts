/** Chooses the walk that writes a large value, by type. */

import { NodeWalk } from '../../values/list/node-walk.ts'
import { SortedWalk } from '../../values/sorted-set/sorted-walk.ts'
import { MemberWalk } from '../../values/table/member-walk.ts'
import { type TypeNumber, type, typeOf } from '../../values/type-numbers.ts'
import { VARIANT, type ValueOwner } from '../../values/value-owner.ts'
import { PagedWalk } from '../paged/paged-walk.ts'
import { StreamWalk } from '../stream/stream-walk.ts'
import { ElementWalk } from './element-walk.ts'
import { type EntryHead, UNTIMED } from './image.ts'
import type { ValueWalk, WalkTools } from './walk-tools.ts'

class ListWalk extends ElementWalk {
  readonly parts: NodeWalk

  constructor(tools: WalkTools, owner: ValueOwner, head: EntryHead) {
    const { lists } = tools.values
    lists.open(owner)
    const elements = lists.length()
    super(tools, owner, { head, parts: lists.quicklist.nodes, elements, earliest: UNTIMED })
    this.parts = new NodeWalk(lists.quicklist)
  }
}

class SetWalk extends ElementWalk {
  readonly parts: MemberWalk

  constructor(tools: WalkTools, owner: ValueOwner, head: EntryHead) {
    const { sets } = tools.values
    sets.open(owner)
    const elements = sets.length()
    super(tools, owner, { head, parts: elements, elements, earliest: UNTIMED })
    this.parts = new MemberWalk(tools.sets, this.root, this.save)
  }
}

class SortedSetWalk extends ElementWalk {
  readonly parts: SortedWalk

  constructor(tools: WalkTools, owner: ValueOwner, head: EntryHead) {
    const { zsets } = tools.values
    zsets.open(owner)
    const elements = zsets.length()
    super(tools, owner, { head, parts: elements, elements, earliest: UNTIMED })
    this.parts = new SortedWalk(tools.items, tools.tree, this.root, this.save)
  }
}

class HashWalk extends ElementWalk {
  readonly parts: MemberWalk

  constructor(tools: WalkTools, owner: ValueOwner, head: EntryHead) {
    const { hashes } = tools.values
    hashes.open(owner)
    const elements = hashes.length()
    const earliest = (head.meta & VARIANT) === 0 ? UNTIMED : hashes.nextExpiry()
    super(tools, owner, { head, parts: elements, elements, earliest })
    this.parts = new MemberWalk(tools.hashes, this.root, this.save)
  }
}

type WalkClass = new (tools: WalkTools, owner: ValueOwner, head: EntryHead) => ValueWalk

const WALKS: { readonly [n in TypeNumber]: WalkClass | null } = {
  // A string is never LARGE.
  [type.string]: null,
  [type.list]: ListWalk,
  [type.set]: SetWalk,
  [type.zset]: SortedSetWalk,
  [type.hash]: HashWalk,
  [type.module]: PagedWalk,
  [type.array]: PagedWalk,
  [type.stream]: StreamWalk,
}

/**
 * Begins a walk over the LARGE value that `owner` has loaded, in its current state; `head` must not change.
 */
export function walkValue(tools: WalkTools, owner: ValueOwner, head: EntryHead): ValueWalk {
  const WalkOfType = WALKS[typeOf(head.meta)]!
  return new WalkOfType(tools, owner, head)
}
