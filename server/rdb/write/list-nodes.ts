/**
 * Writes the nodes of a list. No form of an edge suits every peer (`packed/edges.ts`), so a node is cut into
 * pieces around each, and the edge becomes a plain node, which has no listpack.
 */
import type { Quicklist } from '../../values/list/quicklist.ts'
import type { QuicklistNode } from '../../values/list/quicklist-node.ts'
import { edgesAmong, NO_EDGES } from '../../values/packed/edges.ts'
import { LP_EMPTY, LP_END, LP_HEADER, lpNext, lpRead, lpSetHeader } from '../../values/packed/listpack.ts'
import { EDGE_MIN, hasEncodedEdge } from '../../values/packed/listpack-entry.ts'
import { Slice } from '../../values/slice.ts'
import { NODE_PACKED, NODE_PLAIN } from '../rdb-format.ts'
import type { RdbOutput } from './outputs.ts'

type Piece = readonly [container: number, from: number, to: number]

/** The number of nodes that the open list has in RDB. Only for the thread that owns the list. */
export function countNodes({ node, nodes, head }: Quicklist): number {
  if (!hasEncodedEdge()) return nodes
  let count = 0
  for (let ref = head; ref !== 0; ref = node.next) count += countPieces(node, ref)
  return count
}

/** The same for one node, which is skimmed or loaded afterwards. */
export function countPieces(node: QuicklistNode, ref: number): number {
  node.skim(ref)
  const edges = node.count === 1 ? NO_EDGES : edgesOfNode(node)
  return edges.length === 0 ? 1 : piecesOf(node.bytes, node.low, node.high, edges).length
}

/** Writes a node as the listpack it represents; a compressed node is copied as it is. */
export function writeNode(out: RdbOutput, node: QuicklistNode, ref: number): void {
  const { writer } = out
  node.skim(ref)
  const edges = edgesOfNode(node)
  if (edges.length > 0) return writePieces(out, node.bytes, piecesOf(node.bytes, node.low, node.high, edges))
  const { size, packedLength } = node
  writer.length(NODE_PACKED)
  if (packedLength > 0) {
    node.exposeBody()
    writer.packedString(node.bytes, node.base, packedLength, size)
    return
  }
  node.load(ref)
  const listpack = out.scratch(size)
  node.writeListpack(listpack, 0)
  writer.string(listpack, 0, size)
}

/** Writes a list that is one listpack, with the number of its nodes. */
export function writePackedList(out: RdbOutput, bytes: Uint8Array, at: number, len: number): void {
  const { writer } = out
  const edges = edgesAmong(bytes, at + LP_HEADER, at + len - 1)
  if (edges.length === 0) {
    writer.length(1)
    writer.length(NODE_PACKED)
    writer.string(bytes, at, len)
    return
  }
  const pieces = piecesOf(bytes, at + LP_HEADER, at + len - 1, edges)
  writer.length(pieces.length)
  writePieces(out, bytes, pieces)
}

/** Loads the skimmed node if it is long enough to have any. */
function edgesOfNode(node: QuicklistNode): readonly number[] {
  if (node.used < EDGE_MIN) return NO_EDGES
  node.load(node.ref)
  return edgesAmong(node.bytes, node.low, node.high)
}

function piecesOf(bytes: Uint8Array, from: number, to: number, edges: readonly number[]): Piece[] {
  const pieces: Piece[] = []
  for (const edge of edges) {
    if (from < edge) pieces.push([NODE_PACKED, from, edge])
    from = lpNext(bytes, edge)
    pieces.push([NODE_PLAIN, edge, from])
  }
  if (from < to) pieces.push([NODE_PACKED, from, to])
  return pieces
}

function writePieces(out: RdbOutput, bytes: Uint8Array, pieces: readonly Piece[]): void {
  const { writer } = out
  const text = new Slice()
  for (const [container, from, to] of pieces) {
    writer.length(container)
    if (container === NODE_PLAIN) {
      lpRead(bytes, from, text)
      writer.string(bytes, text.off, text.len)
      continue
    }
    const size = LP_EMPTY + to - from
    const listpack = out.scratch(size)
    let count = 0
    for (let p = from; p < to; p = lpNext(bytes, p)) count++
    lpSetHeader(listpack, 0, size, count)
    listpack.set(bytes.subarray(from, to), LP_HEADER)
    listpack[size - 1] = LP_END
    writer.string(listpack, 0, size)
  }
}
