/**
 * What a vector set has of an element besides its point and its links. An *element* is the number of a block:
 *
 *   its node | length of the name | norm | range | the next in its bucket | name | attributes
 */
import { sameBytes } from '../../../shared/bytes/copy.ts'
import { hashBytes } from '../../../shared/bytes/hash.ts'
import { compareBytes } from '../../../shared/bytes/text.ts'
import type { Blocks } from '../paged/blocks.ts'
import type { Quantized } from './quantization.ts'

const NODE = 0
const NAME_LENGTH = 4
const NORM = 8
const RANGE = 12
const NEXT = 16
const NAME = 20

/** That block is the head of the set. */
export const NO_ELEMENT = 0

type Lengths = Omit<Quantized, 'bytes'>

export class Elements {
  private readonly blocks: Blocks

  constructor(blocks: Blocks) {
    this.blocks = blocks
  }

  /** The memory around the element that was read last. */
  get bytes(): Buffer {
    return this.blocks.bytes
  }

  create(name: Uint8Array): number {
    const { blocks } = this
    const element = blocks.add(NAME + name.length)
    const at = blocks.edit(element)
    blocks.view.setInt32(at + NAME_LENGTH, name.length, true)
    blocks.bytes.set(name, at + NAME)
    return element
  }

  remove(element: number): void {
    this.blocks.remove(element)
  }

  node(element: number): number {
    return this.word(element, NODE)
  }

  setNode(element: number, node: number): void {
    this.setWord(element, NODE, node)
  }

  next(element: number): number {
    return this.word(element, NEXT)
  }

  setNext(element: number, next: number): void {
    this.setWord(element, NEXT, next)
  }

  lengths(element: number): Lengths {
    const at = this.blocks.read(element)
    const { view } = this.blocks
    return { norm: view.getFloat32(at + NORM, true), range: view.getFloat32(at + RANGE, true) }
  }

  setLengths(element: number, { norm, range }: Lengths): void {
    const at = this.blocks.edit(element)
    this.blocks.view.setFloat32(at + NORM, norm, true)
    this.blocks.view.setFloat32(at + RANGE, range, true)
  }

  nameLength(element: number): number {
    return this.word(element, NAME_LENGTH)
  }

  /** Where the name begins in `bytes`. */
  nameAt(element: number): number {
    return this.blocks.read(element) + NAME
  }

  hash(element: number): number {
    const at = this.nameAt(element)
    return hashBytes(this.bytes, at, this.nameLength(element))
  }

  isNamed(element: number, name: Uint8Array, off: number, len: number): boolean {
    const at = this.blocks.read(element)
    const { bytes, words } = this.blocks
    return words[(at + NAME_LENGTH) >> 2] === len && sameBytes(bytes, at + NAME, name, off, len)
  }

  /** `compareBytes` of its name and another. */
  compare(element: number, name: Uint8Array, off: number, len: number): number {
    const at = this.blocks.read(element)
    const { bytes, words } = this.blocks
    return compareBytes(bytes, at + NAME, words[(at + NAME_LENGTH) >> 2]!, name, off, len)
  }

  /** 0 if it has none. */
  attributesLength(element: number): number {
    return this.blocks.size(element) - NAME - this.nameLength(element)
  }

  /** Where the attributes begin in `bytes`. */
  attributesAt(element: number): number {
    return this.nameAt(element) + this.nameLength(element)
  }

  setAttributes(element: number, attributes: Uint8Array): void {
    const before = NAME + this.nameLength(element)
    const at = this.blocks.resize(element, before + attributes.length)
    this.blocks.bytes.set(attributes, at + before)
  }

  private word(element: number, offset: number): number {
    const at = this.blocks.read(element)
    return this.blocks.words[(at + offset) >> 2]!
  }

  private setWord(element: number, offset: number, word: number): void {
    const at = this.blocks.edit(element)
    this.blocks.words[(at + offset) >> 2] = word
  }
}
