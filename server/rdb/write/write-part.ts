/** Writes one part of a large collection by its reference: a node of a list or stream, or else an element. */
import { type TypeNumber, type } from '../../values/type-numbers.ts'
import type { Values } from '../../values/values.ts'
import type { Image } from './image.ts'

type PartWriter = (values: Values, image: Image, ref: number) => void

const WRITERS: { readonly [n in TypeNumber]: PartWriter | null } = {
  // A string has no parts.
  [type.string]: null,
  [type.list]: ({ lists }, image, ref) => {
    const { node } = lists.quicklist
    node.skim(ref)
    image.node(node)
  },
  [type.set]: ({ sets }, image, ref) => {
    sets.show(ref)
    image.member(sets.element)
  },
  [type.zset]: ({ zsets }, image, ref) => {
    zsets.loadEntry(ref)
    image.item(zsets)
  },
  [type.hash]: ({ hashes }, image, ref) => {
    hashes.visit(ref)
    image.field(hashes)
  },
  // Written by `PagedWalk`.
  [type.module]: null,
  [type.array]: null,
  // Only nodes; groups are written by `GroupWalk`.
  [type.stream]: ({ streams }, image, ref) => {
    streams.node.load(ref)
    image.streams.node(streams.node)
  },
}

/** The function for a type whose values have parts. */
export function partWriter(number: TypeNumber): PartWriter {
  return WRITERS[number]!
}
