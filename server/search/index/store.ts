/** The structures of one index. A `Revision` changes them. */
import { hashBytes } from '../../../shared/bytes/hash.ts'
import { viewedBuffer } from '../../../shared/bytes/view.ts'
import type { Arena } from '../../memory/arena.ts'
import { Blocks } from '../../values/paged/blocks.ts'
import { levelFor } from '../../values/vectors/graph.ts'
import { VectorIndex } from '../../values/vectors/vector-index.ts'
import type { Definition, Field } from '../schema/definition.ts'
import { BoxRows } from '../shapes/box-rows.ts'
import { Entry } from '../storage/entry.ts'
import { NamedBlocks } from '../storage/named-blocks.ts'
import { NumberRows } from '../storage/number-rows.ts'
import { TermDictionary } from '../storage/terms.ts'
import type { Linguist } from '../text/language.ts'

/** No key has these blocks, so nothing asks for their kind. */
const NO_KIND = -1
const clockBytes = viewedBuffer(8)

export function hasPhonetics({ fields }: Definition): boolean {
  return fields.some(field => field.isPhonetic)
}

/** Returns whether it has taken care of a document's vector. */
export type Placer = (field: Field, id: number, vector: Uint8Array, ordinal: number) => boolean

export class Store {
  /** May be replaced by one with further fields. */
  definition: Definition
  /** Counts the changes. Numbers of documents and terms are used again, and this tells their users apart. */
  clock = 0
  /** By group and word: the clock at FT.SYNUPDATE SKIPINITIALSCAN, which holds only for later writes. */
  readonly lateSynonyms: Map<string, Map<string, number>> = new Map()
  /** The numbers of the fields whose JSON path has ever led to an array of values. */
  readonly fieldsWithArrays: Set<number> = new Set()
  /** The sum of the documents' lengths. */
  length = 0
  /** That of the index, and then those that documents have had. */
  readonly languages: string[]
  readonly documents: NamedBlocks
  readonly terms: TermDictionary
  /** The documents that expire, or have an indexed field that does, by that time. */
  readonly dues: NumberRows
  readonly linguist: Linguist
  readonly blocks: Readonly<Record<'documents' | 'terms' | 'leaves' | 'vectors', Blocks>>
  private readonly numbers: NumberRows[] = []
  private readonly boxes: BoxRows[] = []
  private readonly vectors: VectorIndex[] = []
  /** For any use that does not pause. */
  readonly entry: Entry

  constructor(arena: Arena, definition: Definition, linguist: Linguist) {
    const create = (): Blocks => new Blocks(arena).create(NO_KIND)
    const [documents, terms, leaves] = [create(), create(), create()]
    this.definition = definition
    this.languages = [definition.language]
    this.linguist = linguist
    this.blocks = { documents, terms, leaves, vectors: create() }
    this.documents = new NamedBlocks(documents, leaves)
    this.terms = new TermDictionary(terms, leaves)
    this.dues = new NumberRows(leaves)
    this.entry = new Entry(this.documents)
  }

  /** Everything that it has in the arena. */
  get allBlocks(): Blocks[] {
    return Object.values(this.blocks)
  }

  get graphFields(): Field[] {
    return this.definition.fields.filter(({ vector }) => vector?.algorithm === 'HNSW')
  }

  get graphNodes(): number {
    return this.graphFields.reduce((sum, { number }) => sum + (this.vectors[number]?.size ?? 0), 0)
  }

  get graphChanges(): number {
    return this.graphFields.reduce((sum, { number }) => sum + (this.vectors[number]?.changes ?? 0), 0)
  }

  /** Of a NUMERIC or GEO field. */
  numbersOf(field: number): NumberRows {
    return (this.numbers[field] ??= new NumberRows(this.blocks.leaves))
  }

  /** Of a GEOSHAPE field. */
  boxesOf({ number, isSpherical }: Field): BoxRows {
    return (this.boxes[number] ??= new BoxRows(this.blocks.leaves, isSpherical))
  }

  vectorsOf({ number, vector }: Field): VectorIndex {
    const { algorithm, elementType: component, dimensions, metric, links: m, efConstruction } = vector!
    const graph = algorithm === 'HNSW' ? { m, efConstruction } : null
    return (this.vectors[number] ??= new VectorIndex(
      this.blocks.vectors,
      { component, dimensions, metric },
      graph,
    ))
  }

  numberOfLanguage(language: string): number {
    const number = this.languages.indexOf(language)
    return number < 0 ? this.languages.push(language) - 1 : number
  }

  /** For a new node of a graph. As good as random for clients, who do not know the hash function's key. */
  drawLevel({ vector }: Field): number {
    clockBytes.view.setFloat64(0, ++this.clock)
    return levelFor(hashBytes(clockBytes, 0, clockBytes.length), vector!.links)
  }
}
