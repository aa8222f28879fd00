/** Reads the VSIM clause of FT.HYBRID, and makes a query of it. */
import { vectorBytes } from '../../values/vectors/space.ts'
import { quoted, SearchError } from '../error.ts'
import type { QueryOptions } from '../query/options.ts'
import { parseQuery } from '../query/parse-query.ts'
import { allOf, type Node, type Query } from '../query/tree.ts'
import { type Definition, type Field, fieldNamed } from '../schema/definition.ts'
import { EF_MAX } from '../schema/parse-field.ts'
import { Words } from '../words.ts'
import { Clause, isPositiveInteger } from './clause.ts'

const NEIGHBORS = 10

type Method =
  { readonly count: number; readonly efRuntime?: number | undefined } | { readonly radius: number }

interface Vsim {
  readonly field: Field
  readonly parameter: string
  readonly method: Method
  readonly filter: string
  readonly scoreAs: string | null
}

/** After VSIM. */
export function readVsim(words: Words, definition: Definition): Vsim {
  const [name, parameter] = [words.text(), words.text()]
  if (!name.startsWith('@')) throw words.bad('the field needs an `@`')
  const field = fieldNamed(definition, name.slice(1))
  if (field?.type !== 'VECTOR') throw words.bad(`${quoted(name)} is no VECTOR field`)
  if (!parameter.startsWith('$')) throw words.bad('the vector must be a `$parameter`')
  const method = readMethod(words)
  const filter = words.take('FILTER') ? readFilter(words, method) : '*'
  const scoreAs = words.take('YIELD_SCORE_AS') ? words.text() : null
  return { field, parameter: parameter.slice(1), method, filter, scoreAs }
}

/** EPSILON and SHARD_K_RATIO trade results for time in Redis. They are only checked. */
function readMethod(words: Words): Method {
  if (words.take('RANGE')) {
    const clause = new Clause(words, 'RANGE', ['RADIUS', 'EPSILON'])
    clause.number('EPSILON', n => n > 0)
    return { radius: clause.number('RADIUS', n => n >= 0) ?? clause.lacks('RADIUS') }
  }
  if (!words.take('KNN')) return { count: NEIGHBORS }
  const clause = new Clause(words, 'KNN', ['K', 'EF_RUNTIME', 'SHARD_K_RATIO'])
  clause.number('SHARD_K_RATIO', n => n > 0 && n <= 1, 'shard k ratio')
  return {
    efRuntime: clause.number('EF_RUNTIME', n => isPositiveInteger(n) && n <= EF_MAX),
    count: clause.number('K', isPositiveInteger) ?? clause.lacks('K'),
  }
}

/** A query; or a count, a query, and hints for how Redis should find the same neighbours. */
function readFilter(outer: Words, method: Method): string {
  if (!/^\d+$/.test(outer.peek())) return outer.text()
  const words = new Words(outer.list())
  const filter = words.text()
  if (!words.done && 'radius' in method) throw outer.bad('with RANGE it takes only a query')
  while (!words.done) {
    if (words.take('POLICY')) words.oneOf(['ADHOC', 'BATCHES'])
    else if (words.take('BATCH_SIZE')) words.count(1)
    else throw words.unknown()
  }
  return filter
}

function contains(node: Node, is: Node['is']): boolean {
  if (node.is === is) return true
  return 'parts' in node
    ? node.parts.some(each => contains(each, is))
    : 'part' in node && contains(node.part, is)
}

export function refuseVectors({ nearest, root }: Query, place: string): void {
  if (nearest !== null || contains(root, 'within'))
    throw new SearchError(`Vector expressions are not allowed in FT.HYBRID ${place}`)
}

/** Its matches have one distance. `most` bounds the neighbours of KNN. */
export function queryOf(vsim: Vsim, definition: Definition, options: QueryOptions, most: number): Query {
  const { field, parameter, method } = vsim
  const filter = parseQuery(vsim.filter, definition, options)
  refuseVectors(filter, 'VSIM FILTER')
  if (contains(filter.root, 'weighted'))
    throw new SearchError('Weight attributes are not allowed in FT.HYBRID VSIM FILTER')
  const vector = options.parameters.get(parameter)
  if (vector === undefined) throw new SearchError(`No such parameter ${quoted(parameter)}`)
  const { elementType, dimensions, efRuntime } = field.vector!
  const bytes = vectorBytes(elementType, dimensions)
  if (vector.length !== bytes)
    throw new SearchError(
      `The query vector has ${vector.length} bytes, but ${quoted(field.name)} takes ${bytes}`,
    )
  const sought = { field, vector, slot: 0 }
  const query = {
    ...filter,
    distances: [field.name],
    fieldsUsed: Math.max(filter.fieldsUsed, field.number + 1),
  }
  if ('radius' in method)
    return { ...query, root: allOf([filter.root, { is: 'within', ...sought, ...method }]) }
  return { ...query, nearest: { ...sought, count: most, efRuntime: method.efRuntime ?? efRuntime } }
}
