/** The functions of paths. As in Redis, an unknown name or a wrong argument gives no value, and no error. */
import { CONCAT_BYTES_MAX, JsonError, MATCHES_MAX, tooManyMatches } from '../limits.ts'
import type { JsonText } from '../text.ts'
import { absolute, rounded } from './arithmetic.ts'
import {
  childrenOf,
  container,
  elementsOf,
  ITEM_WORK,
  type Item,
  isNumber,
  itemOf,
  lengthOf,
  numberOf,
  type Operand,
  read,
  scalar,
  stringOf,
} from './operands.ts'

export type PathFunction = (document: JsonText, operands: readonly Operand[]) => Operand

const UNARY: Readonly<Record<string, (document: JsonText, a: Operand) => Operand>> = {
  length: (document, a) => scalar(lengthOf(document, a)),
  count: (_, a) => scalar(a === undefined ? 0n : 'items' in a ? BigInt(a.items.length) : 1n),
  value: (document, a) =>
    a?.is === 'match' ? a : a?.is === 'list' && a.items.length === 1 ? element(document, a, 0n) : undefined,
  abs: (document, a) => scalar(absolute(numberOf(document, a))),
  ceiling: (document, a) => scalar(rounded(numberOf(document, a), Math.ceil)),
  floor: (document, a) => scalar(rounded(numberOf(document, a), Math.floor)),
  sum: (document, a) => scalar(fold(document, a, -0, (sum, n) => sum + n)?.result),
  min: (document, a) => scalar(fold(document, a, Infinity, Math.min)?.result),
  max: (document, a) => scalar(fold(document, a, -Infinity, Math.max)?.result),
  avg: (document, a) => scalar(mean(document, a, n => n)),
  stddev: deviation,
  first: (document, a) => element(document, a, 0n),
  last: (document, a) => element(document, a, -1n),
  keys,
}

/** The function of this name for so many arguments. */
export function functionOf(name: string, count: number): PathFunction {
  if (count === 1 && Object.hasOwn(UNARY, name)) return (document, [a]) => UNARY[name]!(document, a)
  if (count === 2 && name === 'index')
    return (document, [a, b]) => element(document, a, rounded(numberOf(document, b)))
  if (count === 2 && name === 'append') return append
  if (count > 0 && name === 'concat') return concat
  if (name === 'match' || name === 'search')
    return (document, [a, b]) => scalar(fitsPattern(document, a, b, name === 'match'))
  return () => undefined
}

export function fitsPattern(document: JsonText, a: Operand, b: Operand, isWhole = false): boolean {
  const [subject, pattern] = [stringOf(document, a), stringOf(document, b)]
  if (subject === undefined || pattern === undefined) return false
  return document.patterns!.matches(subject, isWhole ? `^(?:${pattern})$` : pattern, document)
}

/** Null unless there are elements, and all are numbers. */
function fold(
  document: JsonText,
  operand: Operand,
  start: number,
  add: (result: number, n: number) => number,
): { result: number; count: number } | null {
  let [result, count] = [start, 0]
  for (const item of elementsOf(document, operand) ?? []) {
    const n = read(document, item)
    if (!isNumber(n)) return null
    result = add(result, Number(n))
    count++
  }
  return count === 0 ? null : { result, count }
}

function mean(document: JsonText, operand: Operand, of: (n: number) => number): number | undefined {
  const total = fold(document, operand, -0, (sum, n) => sum + of(n))
  return total === null ? undefined : total.result / total.count
}

/** Of the population, not of a sample. */
function deviation(document: JsonText, operand: Operand): Operand {
  const centre = mean(document, operand, n => n)
  if (centre === undefined) return undefined
  return scalar(Math.sqrt(mean(document, operand, n => (n - centre) * (n - centre))!))
}

function element(document: JsonText, operand: Operand, index: bigint | undefined): Operand {
  if (operand === undefined || index === undefined) return undefined
  const is = operand.is === 'match' || operand.is === 'matches' ? 'match' : 'literal'
  if ('items' in operand) {
    const item = operand.items.at(Number(index))
    return item === undefined ? undefined : { is, item }
  }
  const array = container(document, operand.item, 'array')
  if (array === null) return undefined
  const { text } = array
  const counted = Number(index) + (index < 0n ? text.size(array.at) : 0)
  const at = counted < 0 ? -1 : text.element(array.at, counted)
  return at < 0 ? undefined : { is, item: { text, at } }
}

function keys(document: JsonText, operand: Operand): Operand {
  const items: Item[] = []
  for (const item of operand?.is === 'matches' ? operand.items : [operand?.item]) {
    const object = container(document, item, 'object')
    if (object !== null) for (const { text, at } of childrenOf(object)) push(document, items, text.string(at))
    else if (operand?.is !== 'matches') return undefined
  }
  return { is: 'list', items }
}

function append(document: JsonText, [a, b]: readonly Operand[]): Operand {
  const last = itemOf(document, b)
  if (last === undefined) return undefined
  const items: Item[] = []
  for (const item of elementsOf(document, a) ?? [itemOf(document, a)])
    if (item !== undefined) push(document, items, item)
  push(document, items, last)
  return { is: 'list', items }
}

function push(document: JsonText, items: Item[], item: Item): void {
  document.spend(ITEM_WORK)
  if (items.push(item) > MATCHES_MAX) throw tooManyMatches()
}

function concat(document: JsonText, operands: readonly Operand[]): Operand {
  let joined = ''
  for (const operand of operands) {
    const part = stringOf(document, operand)
    if (part === undefined) return undefined
    if (joined.length + part.length > CONCAT_BYTES_MAX)
      throw new JsonError(`ERR the result of concat may have at most ${CONCAT_BYTES_MAX} bytes`)
    joined += part
  }
  return scalar(joined)
}
