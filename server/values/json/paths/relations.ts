/** The comparisons and word operators of Redis 8.10. Of several matches, one has to fit. */
import { isSame } from '../compare.ts'
import { JsonText } from '../text.ts'
import { rounded } from './arithmetic.ts'
import { fitsPattern } from './functions.ts'
import {
  elementsOf,
  type Item,
  isNumber,
  isPlace,
  lengthOf,
  numberOf,
  type Operand,
  read,
} from './operands.ts'

type Relation = (document: JsonText, a: Operand, b: Operand) => boolean
/** An item that has been read. */
type Value = Item | undefined

const equals = forAnyValues((document, a, b) => {
  const [x, y] = [read(document, a?.item), read(document, b?.item)]
  if (a?.is !== 'literal' && b?.is !== 'literal') return areEqual(x, y)
  return a?.is !== 'scalar' && b?.is !== 'scalar' && areIdentical(x, y)
})

const hasSize = forAnyMatches((document, a, b) => {
  const length = lengthOf(document, a)
  return length !== undefined && length === rounded(numberOf(document, b))
})

export const RELATIONS: Readonly<Record<string, Relation>> = {
  '==': equals,
  '!=': not(equals),
  '<': ordered(order => order < 0),
  '<=': ordered(order => order <= 0),
  '>': ordered(order => order > 0),
  '>=': ordered(order => order >= 0),
  '=~': forAnyMatches(fitsPattern),
  in: isIn,
  nin: not(isIn),
  subsetof: shares('every'),
  anyof: shares('some'),
  noneof: not(shares('some')),
  size: hasSize,
  sizeof: hasSize,
  empty: forAnyMatches((document, a, b) => {
    const length = lengthOf(document, a)
    return length !== undefined && (length === 0n) === read(document, b?.item)
  }),
}

/** For a term that stands alone in a filter. A `false` in the document is present, so it counts. */
export function isTrue(operand: Operand): boolean {
  if (operand?.is === 'list') return operand.items.length > 0
  return operand !== undefined && !(operand.is === 'scalar' && operand.item === false)
}

/** An object or array in a path. Elements go into buckets, so that `in` need not try them all. */
export function literalOf(bytes: Uint8Array): Operand {
  const text = JsonText.of(bytes)
  const literal = { is: 'literal', item: { text, at: 0 } } as const
  const values = elementsOf(text, literal)?.map(item => read(text, item) as Item)
  return { ...literal, buckets: Map.groupBy(values ?? [], bucketOf) }
}

function bucketOf(value: Value): unknown {
  return isPlace(value) ? undefined : isNumber(value) ? Number(value) : value
}

function not(relation: Relation): Relation {
  return (document, a, b) => !relation(document, a, b)
}

function anyMatch(operand: Operand, fits: (one: Operand) => boolean): boolean {
  return operand?.is === 'matches' ? operand.items.some(item => fits({ is: 'match', item })) : fits(operand)
}

function anyValue(document: JsonText, operand: Operand, fits: (one: Operand) => boolean): boolean {
  if (operand?.is !== 'list') return anyMatch(operand, fits)
  return operand.items.some(item => fits({ is: isPlace(read(document, item)) ? 'literal' : 'scalar', item }))
}

function forAnyMatches(relation: Relation): Relation {
  return (document, a, b) => anyMatch(a, x => anyMatch(b, y => relation(document, x, y)))
}

/** Also takes lists apart. */
function forAnyValues(relation: Relation): Relation {
  return (document, a, b) => anyValue(document, a, x => anyValue(document, b, y => relation(document, x, y)))
}

function ordered(fits: (order: number) => boolean): Relation {
  return forAnyValues((document, a, b) => {
    const order = orderOf(read(document, a?.item), read(document, b?.item))
    return a?.is !== 'literal' && b?.is !== 'literal' && fits(order)
  })
}

/** NaN unless they are scalars of one kind. */
function orderOf(x: Value, y: Value): number {
  if (typeof x !== typeof y) return isNumber(x) && isNumber(y) ? orderOf(Number(x), Number(y)) : Number.NaN
  if (x === undefined || isPlace(x) || isPlace(y)) return Number.NaN
  return x! < y! ? -1 : x! > y! ? 1 : 0
}

/** `1` is not `1.0`. */
function areIdentical(x: Value, y: Value): boolean {
  return isPlace(x) && isPlace(y) ? isSame(x.text, x.at, y.text, y.at) : x !== undefined && x === y
}

/** `1` is `1.0`, but `[1]` is not `[1.0]`. */
function areEqual(x: Value, y: Value): boolean {
  return orderOf(x, y) === 0 || areIdentical(x, y)
}

function has(document: JsonText, all: Operand, item: Item | undefined, areAlike = areEqual): boolean {
  const value = read(document, item)
  if (value === undefined || Number.isNaN(value)) return false
  const buckets = all?.is === 'literal' ? all.buckets : undefined
  const candidates = buckets === undefined ? elementsOf(document, all) : buckets.get(bucketOf(value))
  for (const each of candidates ?? []) if (areAlike(value, read(document, each))) return true
  return false
}

function isIn(document: JsonText, a: Operand, b: Operand): boolean {
  if (a?.is === 'matches') return a.items.some(item => has(document, b, item, areIdentical))
  return has(document, b, a?.item)
}

function shares(howMany: 'some' | 'every'): Relation {
  return (document, a, b) =>
    anyMatch(a, array => elementsOf(document, array)?.[howMany](item => has(document, b, item)) ?? false)
}
