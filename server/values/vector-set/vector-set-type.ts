/**
 * The type of vector sets, and their items in RDB, which are Redis's:
 *
 *   set      dimensions | elements | quantization + 256 M | flags | [inputs | matrix] | each element
 *   element  name | [attributes] | vector | number of the integers that follow | ID |
 *            top level + 2^24 version | for each level a list | the floats range and norm
 *   list     links | room | the linked IDs | from version 1: the longest link's length, a float, and position
 */
import type { Blocks } from '../paged/blocks.ts'
import { kind } from '../paged/kinds.ts'
import type { ItemReader, ItemWriter, PagedType, Source } from '../paged/paged-type.ts'
import { type } from '../type-numbers.ts'
import { LEVEL_MAX } from '../vectors/graph.ts'
import { NO_ELEMENT } from './elements.ts'
import { DIMENSIONS_MAX, M_DEFAULT, M_MAX, M_MIN, PROJECTION_CELLS_MAX } from './limits.ts'
import { LoadedLinks } from './loaded-links.ts'
import { QUANTIZATIONS, type Quantized } from './quantization.ts'
import { type Form, VectorSet } from './vector-set.ts'

const HAS_PROJECTION = 1
const HAS_ATTRIBUTES = 2
const VERSION_UNIT = 2 ** 24
const NOTHING = new Uint8Array(0)
/** Two halves of an integer. */
const pair = new DataView(new ArrayBuffer(8))

export const vectorSetType: PagedType = {
  number: type.module,
  kind: kind.vectorSet,
  name: 'vectorset',
  versions: [0],
  save,
  load,
}

function* save(blocks: Blocks, out: ItemWriter): Generator<void> {
  const set = new VectorSet(blocks)
  const { dimensions, size, projection, elements } = set
  const hasAttributes = set.attributed > 0
  out.integer(dimensions)
  out.integer(size)
  out.integer(set.quantization.number + 256 * set.m)
  out.integer((projection === null ? 0 : HAS_PROJECTION) | (hasAttributes ? HAS_ATTRIBUTES : 0))
  if (projection !== null) {
    out.integer(set.inputs)
    out.beginString(4 * set.inputs * dimensions)
    for (let row = 0; row < dimensions; row++) {
      out.raw(projection.row(row))
      yield
    }
  }
  const saveBytes = (at: number, length: number): void => out.string(elements.bytes.subarray(at, at + length))
  for (let node = 0; node < size; node++) {
    const element = set.elementOf(node)
    saveBytes(elements.nameAt(element), elements.nameLength(element))
    if (hasAttributes) saveBytes(elements.attributesAt(element), elements.attributesLength(element))
    const { bytes, norm, range } = set.stored(element)
    // In pieces, because a whole string would be compressed, which takes long and gains nothing here.
    out.beginString(bytes.length)
    out.raw(bytes)
    saveLinks(set, node, out)
    pair.setFloat32(0, range)
    pair.setFloat32(4, norm)
    out.integer(pair.getBigUint64(0))
    yield
  }
}

function saveLinks(
  { graph: { links }, quantization, dimensions }: VectorSet,
  node: number,
  out: ItemWriter,
): void {
  const top = links.levelOf(node)
  let integers = 3
  for (let level = 0; level <= top; level++) integers += 3 + links.degree(node, level)
  out.integer(integers)
  out.integer(node + 1)
  out.integer(top + VERSION_UNIT)
  for (let level = 0; level <= top; level++) {
    const neighbors = links.neighbors(node, level)
    out.integer(neighbors.length)
    out.integer(links.capacity(level))
    for (const { id } of neighbors) out.integer(id + 1)
    pair.setFloat32(0, quantization.cosineDistance(neighbors.at(-1)?.distance ?? 0, dimensions))
    pair.setUint32(4, Math.max(0, neighbors.length - 1))
    out.integer(pair.getBigUint64(0))
  }
}

function* load(source: Source): Generator<void> {
  const { owner, values } = source
  const { form, size, hasAttributes, matrix } = yield* source.take(items => readHead(items, source))
  let set = values.vectorSets.create(owner, form)
  for (let at = 0; at < matrix.length; at += 4 * form.inputs)
    set.projection!.addRow(matrix.subarray(at, at + 4 * form.inputs))
  const links = new LoadedLinks(source)
  for (let node = 0; node < size; node++) {
    const { name, attributes, vector, id, lists } = yield* source.take(items =>
      readElement(items, source, hasAttributes),
    )
    set = values.vectorSets.open(owner)
    if (vector.bytes.length !== set.points.space.vectorBytes) source.fail('a vector of another size')
    if (set.names.find(name, 0, name.length) !== NO_ELEMENT) source.fail('two elements have the same name')
    const element = set.append(name, vector, lists.length - 1)
    if (attributes.length > 0) set.setAttributes(element, attributes)
    links.add(set, id, lists)
  }
  links.finish(set)
}

interface Head {
  readonly form: Form
  readonly size: number
  readonly hasAttributes: boolean
  readonly matrix: Uint8Array
}

function readHead(items: ItemReader, source: Source): Head {
  const [dimensions, size, settings, flags] = [
    items.integer(),
    items.integer(),
    items.integer(),
    items.integer(),
  ]
  const quantization = QUANTIZATIONS[settings % 256] ?? source.fail('an unknown quantization')
  const m = Math.floor(settings / 256) || M_DEFAULT
  if (dimensions < 1 || dimensions > DIMENSIONS_MAX) source.fail(`${dimensions} dimensions`)
  if (m < M_MIN || m > M_MAX) source.fail(`an M of ${m}`)
  if (size === 0) source.fail('no elements')
  if (flags > (HAS_PROJECTION | HAS_ATTRIBUTES)) source.fail('unknown flags')
  const hasProjection = (flags & HAS_PROJECTION) !== 0
  const inputs = hasProjection ? items.integer() : 0
  if (hasProjection && (inputs < 1 || inputs > DIMENSIONS_MAX || inputs * dimensions > PROJECTION_CELLS_MAX))
    source.fail(`a projection from ${inputs} to ${dimensions} dimensions`)
  const matrix = hasProjection ? items.string() : NOTHING
  if (matrix.length !== 4 * inputs * dimensions) source.fail('a projection of another size')
  const hasAttributes = (flags & HAS_ATTRIBUTES) !== 0
  return { form: { quantization, dimensions, inputs, m }, size, hasAttributes, matrix }
}

interface LoadedElement {
  readonly name: Uint8Array
  readonly attributes: Uint8Array
  readonly vector: Quantized
  readonly id: number
  readonly lists: number[][]
}

function readElement(items: ItemReader, source: Source, hasAttributes: boolean): LoadedElement {
  const name = items.string()
  const attributes = hasAttributes ? items.string() : NOTHING
  const bytes = items.string()
  let left = items.integer() - 3
  const id = items.integer()
  const levelAndVersion = items.integer()
  const [top, version] = [levelAndVersion % VERSION_UNIT, Math.floor(levelAndVersion / VERSION_UNIT)]
  if (top > LEVEL_MAX || version > 1) source.fail('an impossible level')
  const lists: number[][] = []
  while (lists.length <= top) {
    const [count, room] = [items.integer(), items.integer()]
    if (count > room || room > 4 * M_MAX) source.fail('too many links')
    const list: number[] = []
    while (list.length < count) list.push(items.integer())
    lists.push(list)
    if (version === 1) items.integer()
    left -= 2 + count + version
  }
  if (left !== 0) source.fail('a wrong number of integers')
  pair.setBigUint64(0, items.integer64())
  return {
    name,
    attributes,
    vector: { bytes, norm: pair.getFloat32(4), range: pair.getFloat32(0) },
    id,
    lists,
  }
}
