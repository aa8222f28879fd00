/** What FT.CREATE and FT.ALTER say about an index. Texts hold bytes, as Latin-1. */

import type { Path } from '../../values/json/path.ts'
import type { Condition } from './condition.ts'

export const FIELD_TYPES = ['TEXT', 'TAG', 'NUMERIC', 'GEO', 'GEOSHAPE', 'VECTOR'] as const
export type FieldType = (typeof FIELD_TYPES)[number]

/** A field of a hash, or a path in a JSON document. */
export interface Place {
  readonly path: string
  /** Null in an index of hashes. */
  readonly jsonPath: Path | null
}

/** The fields in which FT.ADD puts these. It adds the option to an index that lacks it. */
export const DEFAULT_PLACES = {
  SCORE_FIELD: '__score',
  LANGUAGE_FIELD: '__language',
  PAYLOAD_FIELD: '__payload',
} as const

/** The options that FT.INFO lists by their names, in its order. */
export const FIELD_FLAGS = [
  'CASESENSITIVE',
  'SORTABLE',
  'UNF',
  'NOSTEM',
  'NOINDEX',
  'WITHSUFFIXTRIE',
  'INDEXEMPTY',
  'INDEXMISSING',
] as const
export type FieldFlag = (typeof FIELD_FLAGS)[number]

export interface Field extends Place {
  /** Its position in the schema, which FT.ALTER does not change. */
  readonly number: number
  /** In queries. */
  readonly name: string
  readonly type: FieldType
  readonly flags: ReadonlySet<FieldFlag>
  /** Of TEXT. */
  readonly weight: number
  readonly isPhonetic: boolean
  /** Of TAG; '' if a value is one tag. */
  readonly separator: string
  /** Of GEOSHAPE: whether its coordinates are longitudes and latitudes. */
  readonly isSpherical: boolean
  readonly vector: VectorField | null
}

export const ELEMENT_TYPES = ['FLOAT32', 'FLOAT64', 'FLOAT16', 'BFLOAT16', 'INT8', 'UINT8'] as const
export const METRICS = ['L2', 'IP', 'COSINE'] as const

export interface VectorField {
  readonly algorithm: 'FLAT' | 'HNSW'
  /** It was asked for as SVS-VAMANA, Redis's other graph. */
  readonly isVamana: boolean
  /** Vectors are kept whole nevertheless. */
  readonly wantsCompression: boolean
  readonly elementType: (typeof ELEMENT_TYPES)[number]
  readonly dimensions: number
  readonly metric: (typeof METRICS)[number]
  /** These three only for HNSW. */
  readonly links: number
  readonly efConstruction: number
  readonly efRuntime: number
}

/** Of TEMPORARY. */
interface Lifetime {
  /** For how long the index may be idle. */
  readonly ms: number
  /**
   * Whether that counts from its creation, or only once a primary has run a query on it. The former needs
   * `IDLE_FROM CREATE`, which a client's FT.CREATE gets. So no upgrade, load or import deletes by itself the
   * documents of an index from Redis, which releases up to 0.6.0 kept unused.
   */
  readonly isFromCreation: boolean
}

export interface Definition {
  readonly on: 'HASH' | 'JSON'
  /** At least one, which may be empty. */
  readonly prefixes: readonly string[]
  readonly language: string
  readonly score: number
  /** Where a document has a score, a language and a payload of its own. */
  readonly scoreField: Place | null
  readonly languageField: Place | null
  readonly payloadField: Place | null
  /** Keys for which it does not hold are no documents. */
  readonly filter: Condition | null
  readonly stopWords: ReadonlySet<string>
  readonly hasOwnStopWords: boolean
  readonly skipsInitialScan: boolean
  readonly lifetime: Lifetime | null
  /** Options with which Redis saves memory, and which change nothing here. */
  readonly hints: readonly string[]
  readonly fields: readonly Field[]
  readonly fieldsByName: ReadonlyMap<string, Field>
}

export function fieldNamed({ fieldsByName }: Definition, name: string): Field | undefined {
  return fieldsByName.get(name)
}
