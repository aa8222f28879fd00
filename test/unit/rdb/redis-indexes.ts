/* RDB data with search indexes in the layout of Redis, written item by item. */
import {
  MODULE_OPCODE_DOUBLE,
  MODULE_OPCODE_EOF,
  MODULE_OPCODE_STRING,
  MODULE_OPCODE_UINT,
  OPCODE_MODULE_AUX,
  TYPE_MODULE_2,
} from '../../../server/rdb/rdb-format.ts'
import { stream } from './recorder.ts'

const USUAL_FLAGS = 0x73

type Item = number | string | { double: number }

/** An index with a field of each kind that we have, stop words, synonyms and an alias. */
export function productsIndex(version: number): Item[] {
  const from = (first: number, ...items: Item[]) => (version >= first ? items : [])
  const before = (end: number, ...items: Item[]) => (version < end ? items : [])
  const field = (name: string, type: number, options: number) => [`${name}\0`, 0, type, options, 0]
  const vector = (algorithm: Item[]) => [
    ...from(20, 8),
    ...algorithm,
    0,
    2,
    2,
    ...from(21, 0),
    ...before(25, 1024),
  ]
  return [
    ...['products\0', USUAL_FLAGS | 8 | 256, 6],
    ...['title\0', 1, 'name\0', 1, 1 | 2 | 32, 0, 0, { double: 2 }],
    ...[...field('kind', 8, 512), 1, ';', ...field('price', 2, 0), ...field('shop', 4, 4)],
    ...[...field('flat', 16, 0), ...vector([0]), ...before(25, 1024)],
    ...[...field('graph', 16, 0), ...vector(version >= 22 ? [2, 1, 1024] : [1]), 12, 100, 20],
    ...[...from(25, { double: 0.01 }), ...from(28, 1), ...from(28, 10_240), ...from(27, 0)],
    ...['HASH\0', 1, 'p:\0', 0, 0, 0, 0, { double: 0.5 }, 9, ...from(24, 0)],
    ...[1, 'und', 1, 'tee\0', 1, 'drinks\0', 0, 1, 'shop\0'],
  ]
}

/** One that we cannot build, from version 24 on. */
export const SHAPES_INDEX: Item[] = [
  ...['shapes\0', USUAL_FLAGS, 1, 'area\0', 0, 32, 0, 0, 1],
  ...['HASH\0', 1, '\0', 0, 0, 0, 0, { double: 1 }, 0, 0, 0, 0],
]

/** Its language has no stemmer here. */
export const HINDI_INDEX: Item[] = SHAPES_INDEX.with(0, 'hindi\0').with(-4, 11)

export function rdbWithIndexes(version: number, ...indexes: Item[][]): Buffer {
  return rdbWithModule('ft_index0', version, [1, indexes.length, ...indexes.flat()])
}

/** Auxiliary data, or the value of a key. */
export function rdbWithModule(type: string, version: number, items: Item[], key?: string): Buffer {
  return stream(writer => {
    writer.byte(key === undefined ? OPCODE_MODULE_AUX : TYPE_MODULE_2)
    if (key !== undefined) writer.text(key)
    writer.length64(Buffer.from(`${type}AAA`, 'base64url').readBigUInt64BE() | BigInt(version))
    for (const item of items) {
      if (typeof item === 'object') {
        writer.length(MODULE_OPCODE_DOUBLE)
        writer.binaryDouble(item.double)
      } else if (typeof item === 'string') {
        writer.length(MODULE_OPCODE_STRING)
        writer.text(item)
      } else {
        writer.length(MODULE_OPCODE_UINT)
        writer.length(item)
      }
    }
    writer.length(MODULE_OPCODE_EOF)
  })
}
