/**
 * The saved graphs of an index are pieces, each of which can be checked and read alone. Numbers are
 * little-endian, and have 4 bytes unless it says otherwise.
 *
 *   piece     version | checksum of the rest | label (8) | time of the save (a double) | documents
 *   document  ID | length of the key | key | a node for each HNSW field
 *   node      number of levels, 0 without a vector | checksum of the vector | a list for each level
 *   list      number of links | number of those to earlier documents | for each: ID | length (a float)
 *
 * A key with several vectors in a field is as many documents in a row, in one piece.
 */
import { Crc64 } from '../../../shared/bytes/crc64.ts'
import { latin1, latin1Bytes } from '../../../shared/bytes/text.ts'
import { checksumOf } from '../../values/vectors/checksum.ts'
import { LEVEL_MAX } from '../../values/vectors/graph.ts'
import type { SavedNode } from '../../values/vectors/graph-loader.ts'
import type { Field } from '../schema/definition.ts'

const VERSION = 1
const CHECKSUM_AT = 4
const LABEL_AT = 8
const TIME_AT = 16
const HEAD_BYTES = 24

export interface SavedDocument {
  readonly id: number
  readonly key: string
  readonly nodes: readonly (SavedNode | null)[]
}

export interface Head {
  readonly label: bigint
  readonly savedAt: number
}

/** Stands for all that the graphs of these fields depend on, apart from their vectors. */
export function labelOf(index: string, fields: readonly Field[]): bigint {
  const shapes = fields.map(({ path, vector }) => {
    const { elementType, dimensions, metric, links, efConstruction } = vector!
    return [path, elementType, dimensions, metric, links, efConstruction]
  })
  const sum = new Crc64()
  sum.update(latin1Bytes(JSON.stringify([index, shapes])))
  return sum.value()
}

export function bytesOfDocument({ key, nodes }: SavedDocument): number {
  let bytes = 8 + key.length + 8 * nodes.length
  for (const node of nodes) for (const { earlier } of node?.lists ?? []) bytes += 8 + 8 * earlier.length
  return bytes
}

export function pieceOf({ label, savedAt }: Head, documents: readonly SavedDocument[]): Buffer {
  const piece = Buffer.alloc(documents.reduce((sum, each) => sum + bytesOfDocument(each), HEAD_BYTES))
  let at = HEAD_BYTES
  const pair = (first: number, second: number): void => {
    at = piece.writeInt32LE(second, piece.writeInt32LE(first, at))
  }
  for (const { id, key, nodes } of documents) {
    pair(id, key.length)
    at += piece.write(key, at, 'latin1')
    for (const node of nodes) {
      pair(node?.lists.length ?? 0, node?.checksum ?? 0)
      for (const { degree, earlier } of node?.lists ?? []) {
        pair(degree, earlier.length)
        for (const link of earlier) at = piece.writeFloatLE(link.distance, piece.writeInt32LE(link.id, at))
      }
    }
  }
  piece.writeInt32LE(VERSION)
  piece.writeBigUInt64LE(label, LABEL_AT)
  piece.writeDoubleLE(savedAt, TIME_AT)
  piece.writeInt32LE(checksumOf(piece.subarray(LABEL_AT)), CHECKSUM_AT)
  return piece
}

/** Null for a piece of another version. */
export function headOf(piece: Buffer): Head | null {
  if (piece.length < HEAD_BYTES || piece.readInt32LE() !== VERSION) return null
  return { label: piece.readBigUInt64LE(LABEL_AT), savedAt: piece.readDoubleLE(TIME_AT) }
}

export function isDamaged(piece: Buffer): boolean {
  return piece.length < HEAD_BYTES || piece.readInt32LE(CHECKSUM_AT) !== checksumOf(piece.subarray(LABEL_AT))
}

/** Of a piece that has a head; none if it is damaged. */
export function documentsIn(piece: Buffer, fields: readonly Field[]): SavedDocument[] {
  if (isDamaged(piece)) return []
  let at = HEAD_BYTES
  const skip = (bytes: number): number => {
    if ((at += bytes) > piece.length) throw new RangeError('the piece ends early')
    return at - bytes
  }
  const word = (): number => piece.readUInt32LE(skip(4))
  const list = (): SavedNode['lists'][number] => {
    const degree = word()
    const earlier = []
    for (let left = word(); left > 0; left--)
      earlier.push({ id: word(), distance: piece.readFloatLE(skip(4)) })
    return { degree, earlier }
  }
  const node = (): SavedNode | null => {
    const [levels, checksum] = [word(), word() | 0]
    if (levels > LEVEL_MAX + 1) throw new RangeError('too many levels')
    return levels === 0 ? null : { checksum, lists: Array.from({ length: levels }, list) }
  }
  const documents: SavedDocument[] = []
  try {
    while (at < piece.length) {
      const [id, length] = [word(), word()]
      documents.push({ id, key: latin1(piece, skip(length), length), nodes: fields.map(node) })
    }
  } catch (error) {
    if (error instanceof RangeError) return []
    throw error
  }
  return documents
}
