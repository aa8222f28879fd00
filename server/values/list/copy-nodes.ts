/** Copies the nodes of a quicklist that another thread may be changing. */

import type { BlockCopies } from '../../memory/block-copies.ts'
import { segmentIndex, wordIndex } from '../../memory/reference.ts'
import { HEAD } from './quicklist-chain.ts'
import { BODY, CAPACITY, END, NEXT, NODE_BYTES, STAMP, START } from './quicklist-node.ts'

/**
 * Adds copies of all nodes to the list of copies, from the first to the last, not linked to each other; false
 * when that is impossible.
 */
export function copyNodes(copies: BlockCopies, root: number): boolean {
  for (let ref = copies.word(root, HEAD); ref !== 0; ref = copies.word(ref, NEXT)) {
    if (!copyNode(copies, ref)) return false
  }
  return true
}

/** Adds a copy of one node to the list of copies; false when that is impossible. */
export function copyNode(copies: BlockCopies, ref: number): boolean {
  const node = copies.copy(ref, 0, NODE_BYTES)
  if (node === 0) return false
  const words = copies.arena.words[segmentIndex(node)]!
  const w = wordIndex(node)
  // A compressed body begins at its start; the two words describe its uncompressed entries instead.
  const start = words[w + START]!
  const length = words[w + STAMP] === 0 ? words[w + END]! - start : words[w + CAPACITY]!
  const body = copies.copy(words[w + BODY]!, start, length)
  if (body === 0) return false
  words[w + BODY] = body
  words[w + START] = 0
  words[w + END]! -= start
  copies.list(node)
  return true
}
