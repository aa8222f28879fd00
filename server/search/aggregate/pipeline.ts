/**
 * Turns the steps of FT.AGGREGATE into what is read from each document, the stages, and the columns of the
 * reply. Departs from Redis: any field of the schema is loaded when a step names it, sortable or not.
 */
import { lowerCase } from '../../../shared/bytes/ascii.ts'
import { quoted, SearchError } from '../error.ts'
import type { Source } from '../index/source.ts'
import type { Match } from '../query/matches.ts'
import type { Query } from '../query/tree.ts'
import { type Definition, fieldNamed } from '../schema/definition.ts'
import { numberOf } from '../words.ts'
import { Columns } from './columns.ts'
import { compile, type Expression } from './expression.ts'
import { reducerOf } from './reducers.ts'
import type { Arrange, SortKey, Stage } from './stages.ts'
import type { Value } from './value.ts'

/** What SORTBY gives without MAX or LIMIT. */
const SORTED_ROWS = 10

/** A column that comes from the document. */
export interface Input {
  readonly column: number
  read(match: Match, document: Source): Value | undefined
}

export interface Pipeline {
  readonly query: Query
  readonly isScored: boolean
  /** The first are the distances of the query, in the columns from 0. */
  readonly inputs: readonly Input[]
  readonly stages: readonly Stage[]
  /** The number of columns before the first GROUPBY. */
  readonly width: number
  /** The columns of the reply, by name. */
  readonly outputs: ReadonlyMap<string, number>
  /** The column in which `LOAD *` has pairs of a name and a value; -1 if the reply has none. */
  readonly allColumn: number
}

export interface Reduction {
  readonly reducer: string
  readonly args: readonly string[]
  readonly as: string | null
}

function withoutAt(name: string): string {
  return name.startsWith('@') ? name.slice(1) : name
}

function orMissing(number: number): number | undefined {
  return Number.isNaN(number) ? undefined : number
}

export class PipelineBuilder {
  private readonly query: Query
  private readonly definition: Definition
  private readonly isScored: boolean
  private readonly inputs: Input[] = []
  private readonly stages: Stage[] = []
  private readonly first = new Columns(name => this.supply(name))
  private columns = this.first
  private allColumn = -1
  /** The last SORTBY or LIMIT since GROUPBY. */
  private arranged: Arrange | null = null

  constructor(query: Query, definition: Definition, isScored: boolean) {
    this.query = query
    this.definition = definition
    this.isScored = isScored
    for (const name of query.distances) this.input(name, name)
    if (isScored) this.input('__score', '__score')
  }

  load(identifier: string, as: string | null): void {
    const name = withoutAt(identifier)
    if (!this.columns.byName.has(as ?? name)) this.input(name, as ?? name)
  }

  loadAll(): void {
    if (this.allColumn >= 0) return
    this.allColumn = this.columns.add(null)
    this.inputs.push({ column: this.allColumn, read: (_, document) => document.all() })
  }

  /** A property, named with or without `@`. */
  column(property: string): number {
    return this.columns.find(withoutAt(property))
  }

  apply(source: string, name: string): void {
    const expression = this.compile(source)
    this.stages.push({ does: 'apply', expression, column: this.columns.add(name) })
  }

  filter(source: string): void {
    this.stages.push({ does: 'filter', expression: this.compile(source) })
  }

  group(properties: readonly string[], reductions: readonly Reduction[]): void {
    const next = new Columns()
    const generated = ({ reducer, args }: Reduction): string =>
      `__generated_alias${lowerCase(reducer + args.map(withoutAt).join(','))}`
    for (const name of [
      ...properties.map(withoutAt),
      ...reductions.map(each => each.as ?? generated(each)),
    ]) {
      if (next.byName.has(name)) throw new SearchError(`Property ${quoted(name)} specified more than once`)
      next.add(name)
    }
    this.stages.push({
      does: 'group',
      columns: properties.map(property => this.column(property)),
      reducers: reductions.map(({ reducer, args }) => reducerOf(reducer, args, name => this.column(name))),
    })
    this.columns = next
    this.allColumn = -1
    this.arranged = null
  }

  /** As in Redis, a LIMIT that comes first applies to the sorted rows. */
  sort(keys: readonly SortKey[], most: number | null): void {
    const limit = this.arranged?.keys.length === 0 ? this.arranged : null
    if (limit !== null) this.stages.splice(this.stages.indexOf(limit), 1)
    const count = most ?? limit?.count ?? SORTED_ROWS
    this.stages.push((this.arranged = { does: 'arrange', keys, offset: limit?.offset ?? 0, count }))
  }

  /** As in Redis, it belongs to the last SORTBY or LIMIT since GROUPBY, and replaces MAX. */
  limit(offset: number, count: number): void {
    const { arranged, stages } = this
    this.arranged = { does: 'arrange', keys: arranged?.keys ?? [], offset, count }
    stages[arranged === null ? stages.length : stages.indexOf(arranged)] = this.arranged
  }

  finish(): Pipeline {
    const { query, isScored, inputs, stages, allColumn } = this
    return {
      query,
      isScored,
      inputs,
      stages,
      allColumn,
      width: this.first.count,
      outputs: this.columns.byName,
    }
  }

  private compile(source: string): Expression {
    const { parameters } = this.query.options
    return compile(source, {
      column: name => this.columns.find(name),
      parameter(name) {
        const value = parameters.get(name)
        if (value === undefined) throw new SearchError(`No such parameter ${quoted(name)}`)
        return value
      },
    })
  }

  private supply(name: string): void {
    const isInHash = this.allColumn >= 0 && this.definition.on === 'HASH'
    if (isInHash || name === '__key' || fieldNamed(this.definition, name) !== undefined)
      this.input(name, name)
  }

  private input(name: string, as: string): void {
    this.inputs.push({ column: this.columns.add(as), read: this.readerOf(name) })
  }

  private readerOf(name: string): Input['read'] {
    const slot = this.query.distances.indexOf(name)
    if (slot >= 0) return ({ distances }) => orMissing(distances[slot]!)
    if (name === '__key') return ({ key }) => key
    if (name === '__score' && this.isScored) return ({ score }) => score
    const isNumeric = fieldNamed(this.definition, name)?.type === 'NUMERIC'
    return (_, document) => {
      const text = document.field(name) ?? undefined
      return isNumeric && text !== undefined ? (orMissing(numberOf(text)) ?? text) : text
    }
  }
}
