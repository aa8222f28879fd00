/**
 * A vector set: named elements, each with a point in a graph. Nothing in it is random: a level comes from the
 * hash of a name. So a log of the requests as they were sent builds the same graph everywhere.
 *
 *   head  its form | number of elements with attributes | its uid | the first block of each part
 */
import { Murmur } from '../../../shared/bytes/murmur.ts'
import type { Blocks } from '../paged/blocks.ts'
import { kind } from '../paged/kinds.ts'
import type { ValueOwner } from '../value-owner.ts'
import { Column } from '../vectors/column.ts'
import { Graph, levelFor } from '../vectors/graph.ts'
import { Points } from '../vectors/points.ts'
import { Space } from '../vectors/space.ts'
import { Elements } from './elements.ts'
import { NameOrder } from './name-order.ts'
import { NameTable } from './name-table.ts'
import { Projection } from './projection.ts'
import { QUANTIZATIONS, type Quantization, type Quantized } from './quantization.ts'

const HEAD = 0
const [QUANTIZATION, DIMENSIONS, INPUTS, M] = [0, 1, 2, 3]
const [ATTRIBUTED, UID] = [4, 5]
const [POINTS, GRAPH, BY_NODE, NAMES, ORDER, PROJECTION] = [6, 7, 8, 9, 10, 11]
const HEAD_BYTES = 48
const NOTHING = new Uint8Array(0)

/** What the first element fixes. */
export interface Form {
  readonly quantization: Quantization
  readonly dimensions: number
  /** The dimensions before the projection; 0 without one. */
  readonly inputs: number
  readonly m: number
}

const murmur = new Murmur()

/** A flyweight for the sets of one form, which all have their parts in the same blocks. */
export class VectorSet implements Form {
  readonly quantization: Quantization
  readonly dimensions: number
  readonly inputs: number
  readonly m: number
  readonly points: Points
  readonly graph: Graph
  readonly elements: Elements
  readonly names: NameTable
  readonly order: NameOrder
  readonly projection: Projection | null
  private readonly blocks: Blocks
  private readonly byNode: Column

  constructor(blocks: Blocks) {
    this.blocks = blocks
    this.quantization = QUANTIZATIONS[this.field(QUANTIZATION)]!
    this.dimensions = this.field(DIMENSIONS)
    this.inputs = this.field(INPUTS)
    this.m = this.field(M)
    const { component, metric } = this.quantization.shape
    const space = new Space({ component, dimensions: this.dimensions, metric })
    this.points = new Points(blocks, this.field(POINTS), space)
    this.graph = new Graph(blocks, this.field(GRAPH), this.points, this.m)
    this.elements = new Elements(blocks)
    this.names = new NameTable(blocks, this.field(NAMES), this.elements)
    this.order = new NameOrder(blocks, this.field(ORDER), this.elements)
    this.projection = this.inputs === 0 ? null : new Projection(blocks, this.field(PROJECTION), this.inputs)
    this.byNode = new Column(blocks, this.field(BY_NODE), 4)
  }

  /** Whether the set that is open in its blocks now has its form. */
  get fits(): boolean {
    return (
      this.field(DIMENSIONS) === this.dimensions &&
      this.field(QUANTIZATION) === this.quantization.number &&
      this.field(INPUTS) === this.inputs &&
      this.field(M) === this.m
    )
  }

  get size(): number {
    return this.points.length
  }

  /** The number of elements that have attributes. */
  get attributed(): number {
    return this.field(ATTRIBUTED)
  }

  /** Counts the sets that this server has created or loaded. */
  get uid(): number {
    return this.field(UID)
  }

  elementOf(node: number): number {
    return this.byNode.get(node)
  }

  /** Valid until the next change. */
  stored(element: number): Quantized {
    const { norm, range } = this.elements.lengths(element)
    return { bytes: this.points.vector(this.elements.node(element)), norm, range }
  }

  /** As near to the vector that was added, after its projection, as the quantization allows. */
  vector(element: number): Float32Array {
    return this.quantization.decode(this.stored(element), this.dimensions)
  }

  setQuery({ bytes, range }: Quantized): void {
    this.points.space.setQuery(bytes, this.quantization.scale(range))
  }

  /** From 1 for the same direction to 0 for the opposite one. */
  similarity(distance: number): number {
    return 1 - this.quantization.cosineDistance(distance, this.dimensions) / 2
  }

  /** Adds an element whose name is new, and links it to some of the `ef` nearest. */
  add(name: Uint8Array, vector: Quantized, ef: number): number {
    murmur.hash(name, 0, name.length, 0)
    this.setQuery(vector)
    this.graph.insert(levelFor(murmur.high, this.m), ef)
    return this.nameLastNode(name, vector)
  }

  /** `add` without links. */
  append(name: Uint8Array, vector: Quantized, level: number): number {
    this.setQuery(vector)
    this.graph.append(level)
    return this.nameLastNode(name, vector)
  }

  replace(element: number, vector: Quantized, ef: number): void {
    const { elements, graph } = this
    const old = this.stored(element)
    if (old.range !== vector.range || Buffer.compare(old.bytes, vector.bytes) !== 0) {
      const level = graph.links.levelOf(elements.node(element))
      this.removeNode(element)
      this.setQuery(vector)
      graph.insert(level, ef)
      this.takeLastNode(element)
    }
    elements.setLengths(element, vector)
  }

  /** It is not the only element. */
  remove(element: number): void {
    this.setAttributes(element, NOTHING)
    this.removeNode(element)
    this.names.remove(element)
    this.order.remove(element)
    this.elements.remove(element)
  }

  /** Empty attributes are none. */
  setAttributes(element: number, attributes: Uint8Array): void {
    const { blocks, elements } = this
    const change = Math.sign(attributes.length) - Math.sign(elements.attributesLength(element))
    elements.setAttributes(element, attributes)
    const at = blocks.edit(HEAD) >> 2
    blocks.words[at + ATTRIBUTED]! += change
  }

  private nameLastNode(name: Uint8Array, vector: Quantized): number {
    const element = this.elements.create(name)
    this.elements.setLengths(element, vector)
    this.names.add(element)
    this.order.add(element)
    this.takeLastNode(element)
    return element
  }

  private takeLastNode(element: number): void {
    const node = this.byNode.push()
    this.byNode.set(node, 0, element)
    this.elements.setNode(element, node)
  }

  private removeNode(element: number): void {
    const node = this.elements.node(element)
    this.elements.setNode(this.elementOf(this.size - 1), node)
    this.byNode.remove(node)
    this.graph.remove(node)
  }

  private field(index: number): number {
    const at = this.blocks.read(HEAD) >> 2
    return this.blocks.words[at + index]!
  }
}

/** Opens and creates the vector sets of one `Blocks`. */
export class VectorSets {
  private readonly blocks: Blocks
  private last: VectorSet | null = null
  private created = 0

  constructor(blocks: Blocks) {
    this.blocks = blocks
  }

  /** The set of the owner's record. */
  open(owner: ValueOwner): VectorSet {
    this.blocks.openValue(owner)
    if (this.last?.fits !== true) this.last = new VectorSet(this.blocks)
    return this.last
  }

  /** Makes an empty set the value of the owner's record. The rows of a projection are still to be added. */
  create(owner: ValueOwner, { quantization, dimensions, inputs, m }: Form): VectorSet {
    const { blocks } = this
    blocks.createValue(owner, kind.vectorSet).add(HEAD_BYTES)
    const parts = [Column, Graph, Column, Column, NameOrder, Column].map(part => part.create(blocks))
    const at = blocks.edit(HEAD) >> 2
    blocks.words.set([quantization.number, dimensions, inputs, m, 0, this.created++, ...parts], at)
    return this.open(owner)
  }
}
