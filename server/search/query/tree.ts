/** A parsed query. Its fields exist and have the right types, and its parameters have been put in. */
import type { Field } from '../schema/definition.ts'
import type { Box } from '../shapes/box.ts'
import type { Relation, Shape } from '../shapes/relations.ts'
import type { Interval } from '../storage/number-rows.ts'
import type { Pattern } from '../text/patterns.ts'
import type { Clause } from './clause.ts'
import type { QueryOptions } from './options.ts'

export interface WordNode {
  readonly is: 'word'
  readonly pattern: Pattern
  /** The TEXT fields that it may be in. */
  readonly fields: readonly Field[]
  /** Whether the query names them. */
  readonly namesFields: boolean
  /** Whether its synonyms and the words with its stem match, and those with its sound in PHONETIC fields. */
  readonly usesStem: boolean
  readonly usesSound: boolean
}

/** `written`: the words of the tag as the query has them, with their escapes. */
export type TagPattern = Pattern & { readonly written?: readonly string[] }

export interface AndNode {
  readonly is: 'and'
  readonly parts: readonly Node[]
  /** How many other words may stand between those of the parts. */
  readonly slop: number
  readonly isInOrder: boolean
  /** Whether it was written in quotes. */
  readonly isPhrase?: boolean
}

export interface CircleNode {
  readonly is: 'circle'
  readonly field: Field
  readonly longitude: number
  readonly latitude: number
  readonly metres: number
  /** As the query has them. */
  readonly radius: number
  readonly unit: string
}

export interface ShapeNode {
  readonly is: 'shape'
  readonly field: Field
  /** Of a document's shape to this one. */
  readonly relation: Relation
  readonly shape: Shape
  readonly box: Box
  /** As the query has it. */
  readonly text: string
}

export interface VectorQuery {
  readonly field: Field
  /** Its bytes. */
  readonly vector: string
  /** Its place in `Query.distances`; -1 if its distance has no name. */
  readonly slot: number
}

export interface WithinNode extends VectorQuery {
  readonly is: 'within'
  readonly radius: number
}

export type Node =
  | { readonly is: 'all' | 'none' }
  | WordNode
  | AndNode
  | CircleNode
  | ShapeNode
  | WithinNode
  | { readonly is: 'or'; readonly parts: readonly Node[] }
  | { readonly is: 'not' | 'optional'; readonly part: Node }
  | { readonly is: 'weighted'; readonly part: Node; readonly weight: number }
  | { readonly is: 'tag'; readonly field: Field; readonly patterns: readonly TagPattern[] }
  | { readonly is: 'range'; readonly field: Field; readonly interval: Interval }
  | { readonly is: 'missing'; readonly field: Field }
  | { readonly is: 'keys'; readonly keys: readonly string[] }

/** KNN: of the documents that match, only the `count` nearest. */
export interface Nearest extends VectorQuery {
  readonly count: number
  readonly efRuntime: number
}

export interface Query {
  readonly root: Node
  readonly nearest: Nearest | null
  /** The names under which results have distances. */
  readonly distances: readonly string[]
  /** It uses no field from this number on. */
  readonly fieldsUsed: number
  readonly options: QueryOptions
  /** About the most that its tree takes on the heap. */
  readonly bytes: number
  /** For the reply; its plans add to them. */
  readonly warnings: Set<string>
  /** For FT.PROFILE: hears of each clause of its plan, last of the root. */
  readonly onClause?: (node: Node, clause: Clause) => void
}

export const ALL: Node = { is: 'all' }
export const NONE: Node = { is: 'none' }

export function allOf(parts: readonly Node[]): Node {
  return parts.length === 1
    ? parts[0]!
    : { is: 'and', parts, slop: Number.POSITIVE_INFINITY, isInOrder: false }
}
