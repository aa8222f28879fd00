/**
 * Turns the steps of FT.AGGREGATE into what is read from each document, the stages, and the columns of the
 * reply. Departs from Redis: any field of the schema is loaded when a step names it, sortable or not.
 *
 * Shards exchange rows without names, so the numbering of columns must stay that of earlier releases:
 * distances, the score, all LOADs, and then what the other steps add.
 */
import { lowerCase } from '../../../shared/bytes/ascii.ts'
import { quoted, SearchError } from '../error.ts'
import { type Format, fieldReader, isNormalised } from '../fields.ts'
import type { Source } from '../index/source.ts'
import type { Match } from '../query/matches.ts'
import type { Query } from '../query/tree.ts'
import { type Definition, fieldNamed } from '../schema/definition.ts'
import { Columns } from './columns.ts'
import { compile, type Expression } from './expression.ts'
import { reducerOf } from './reducers.ts'
import type { Arrange, SortKey, Stage } from './stages.ts'
import { normalised, type Property, type Value } from './value.ts'

/** What SORTBY gives without MAX or LIMIT. */
const SORTED_ROWS = 10

/** A column that comes from the document. */
export interface Input {
  readonly column: number
  read(match: Match, document: Source): Value | undefined
}

interface Settings {
  readonly query: Query
  readonly isScored: boolean
  /** A LIMIT reads on after its last row, to count the rest. */
  readonly countsAll: boolean
  readonly format: Format
}

export interface Pipeline extends Settings {
  /** The first are the distances of the query, in the columns from 0. */
  readonly inputs: readonly Input[]
  /** The inputs that have the score. */
  readonly scoreColumns: readonly number[]
  readonly stages: readonly Stage[]
  /** The number of columns before the first GROUPBY. The last of them has the document's `serial`. */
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

export type Load = '*' | { readonly name: string; readonly as: string }

export function withoutAt(name: string): string {
  return name.startsWith('@') ? name.slice(1) : name
}

function missingInExpression(name: string): string {
  return `Property not loaded nor in pipeline: ${name}`
}

export class PipelineBuilder {
  private readonly settings: Settings
  private readonly definition: Definition
  private readonly inputs: Input[] = []
  private readonly scoreColumns: number[] = []
  private readonly stages: Stage[] = []
  private readonly first = new Columns(name => this.loaded.get(name) ?? this.supply(name))
  private columns = this.first
  /** The columns of all LOADs, by name. */
  private readonly loaded = new Map<string, number>()
  /** Those of sortable fields whose LOAD is still to come. Until then, steps see them normalised. */
  private readonly unloaded = new Set<number>()
  private allColumn = -1
  private isAllLoaded = false
  /** The last SORTBY or LIMIT since GROUPBY. */
  private arranged: Arrange | null = null

  /** A document is read once, so its `loads` must be known first. `load` gives each its place as a step. */
  constructor(settings: Settings, definition: Definition, loads: readonly Load[]) {
    this.settings = settings
    this.definition = definition
    for (const load of loads) {
      if (load !== '*') this.loaded.getOrInsertComputed(load.as, () => this.original(load.name))
      else if (this.allColumn < 0)
        this.allColumn = this.input((_, document) => document.all(settings.format !== 'first'))
    }
  }

  get isArranged(): boolean {
    return this.arranged !== null
  }

  load(load: Load): void {
    if (load !== '*') this.unloaded.delete(this.columns.find(load.as))
    else this.isAllLoaded = true
  }

  /** The column of a property that the maker of the rows fills in. */
  computed(name: string): number {
    return this.columns.addOnce(name)
  }

  property(name: string, missing?: (name: string) => string): Property {
    const column = this.columns.find(name, missing)
    return { column, isFolded: !this.isAllLoaded && this.unloaded.has(column) }
  }

  apply(source: string, name: string): void {
    const expression = this.compile(source)
    this.stages.push({ does: 'apply', expression, column: this.columns.add(name) })
  }

  filter(source: string): void {
    this.stages.push({ does: 'filter', expression: this.compile(source), isCounted: this.isArranged })
  }

  group(properties: readonly string[], reductions: readonly Reduction[]): void {
    const next = new Columns()
    const column = (name: string): number => this.columns.find(withoutAt(name))
    for (const name of properties) next.addOnce(withoutAt(name))
    for (const { reducer, args, as } of reductions)
      next.addOnce(as ?? `__generated_alias${lowerCase(reducer + args.map(withoutAt).join(','))}`)
    this.stages.push({
      does: 'group',
      columns: properties.map(column),
      reducers: reductions.map(({ reducer, args }) => reducerOf(reducer, args, column)),
    })
    this.columns = next
    this.unloaded.clear()
    this.allColumn = -1
    this.arranged = null
  }

  /** As in Redis, a LIMIT that comes first applies to the sorted rows. MAX replaces it, unless it counts. */
  sort(keys: readonly SortKey[], most: number | null): void {
    const limit = this.arranged?.keys.length === 0 ? this.arranged : null
    if (limit !== null) this.stages.splice(this.stages.indexOf(limit), 1)
    const count = limit?.count === 0 ? 0 : (most ?? limit?.count) || SORTED_ROWS
    this.stages.push((this.arranged = { does: 'arrange', keys, offset: limit?.offset ?? 0, count }))
  }

  /** As in Redis, it belongs to the last SORTBY or LIMIT since GROUPBY, and replaces MAX. */
  limit(offset: number, count: number): void {
    const { arranged, stages } = this
    const countsAll = this.settings.countsAll || count === 0 || this.columns !== this.first
    this.arranged = { does: 'arrange', keys: arranged?.keys ?? [], offset, count, countsAll }
    stages[arranged === null ? stages.length : stages.indexOf(arranged)] = this.arranged
  }

  /** Documents that SORTBY finds equal are in the order of their age, in the direction of its last key. */
  finish(): Pipeline {
    const { inputs, scoreColumns, stages, allColumn } = this
    const column = this.first.count
    inputs.push({ column, read: ({ serial }) => serial })
    for (const [at, stage] of stages.entries()) {
      if (stage.does === 'group') break
      if (stage.does === 'arrange' && stage.keys.length > 0)
        stages[at] = { ...stage, keys: [...stage.keys, { column, sign: stage.keys.at(-1)!.sign }] }
    }
    const outputs = this.columns.byName
    return { ...this.settings, inputs, scoreColumns, stages, allColumn, width: column + 1, outputs }
  }

  private compile(source: string): Expression {
    const { parameters } = this.settings.query.options
    return compile(source, {
      property: name => this.property(name, missingInExpression),
      matchedWords: () => (this.columns === this.first ? this.input(match => [...match.words()]) : -1),
      parameter(name) {
        const value = parameters.get(name)
        if (value === undefined) throw new SearchError(`No such parameter ${quoted(name)}`)
        return value
      },
    })
  }

  /** For a property that no LOAD names. */
  private supply(name: string): number | undefined {
    const { definition, settings } = this
    const field = fieldNamed(definition, name)
    const isInHash = this.allColumn >= 0 && definition.on === 'HASH'
    if (field !== undefined && isNormalised(field) && !isInHash) {
      const read = fieldReader(definition, name, settings.format)
      return this.input((_, document) => normalised(read(document)))
    }
    const isKnown = field !== undefined || name === '__key' || (name === '__score' && settings.isScored)
    return isKnown || isInHash ? this.original(name) : undefined
  }

  private original(name: string): number {
    const { query, isScored, format } = this.settings
    const slot = query.distances.indexOf(name)
    if (slot >= 0)
      return this.input(({ distances }) => (Number.isNaN(distances[slot]) ? undefined : distances[slot]))
    if (name === '__key') return this.input(({ key }) => key)
    if (name === '__score' && isScored) {
      const column = this.input(({ score }) => score)
      this.scoreColumns.push(column)
      return column
    }
    const read = fieldReader(this.definition, name, format)
    const column = this.input((_, document) => read(document))
    const field = fieldNamed(this.definition, name)
    if (field !== undefined && isNormalised(field)) this.unloaded.add(column)
    return column
  }

  private input(read: Input['read']): number {
    const column = this.first.add(null)
    this.inputs.push({ column, read })
    return column
  }
}
