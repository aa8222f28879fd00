/** What the terms of an expression come to, and how their values are read. Reading is charged as work. */
import { formatNumber, isInteger, type JsonNumber } from '../numbers.ts'
import { Output } from '../output.ts'
import { JsonText } from '../text.ts'

/** A value that has not been read: in the document, or in a text that the path has made. */
export interface Place {
  readonly text: JsonText
  readonly at: number
}

/** Strings are UTF-8 as Latin-1. */
export type Item = JsonNumber | string | boolean | null | Place

/** Redis treats a value by where it comes from. A term without a value is `undefined`. */
export type Operand =
  /** A scalar that is written in the path or is computed; the one match of a path. */
  | { readonly is: 'scalar' | 'match'; readonly item: Item }
  /** An object or array that is written in the path, or an element of it or of a list. */
  | { readonly is: 'literal'; readonly item: Item; readonly buckets?: ReadonlyMap<unknown, readonly Item[]> }
  /** Two or more matches of a path; the result of `keys` or `append`. */
  | { readonly is: 'matches' | 'list'; readonly item?: undefined; readonly items: readonly Item[] }
  | undefined

/** The work of handling a value once, in bytes that could be looked at instead. */
export const ITEM_WORK = 16

export function scalar(item: Item | undefined): Operand {
  return item === undefined ? undefined : { is: 'scalar', item }
}

export function isPlace(item: Item | undefined): item is Place {
  return typeof item === 'object' && item !== null
}

export function isNumber(item: Item | undefined): item is JsonNumber {
  return typeof item === 'number' || typeof item === 'bigint'
}

/** Only objects and arrays stay places. An integer beyond 63 bits becomes a double. */
export function read(document: JsonText, item: Item | undefined): Item | undefined {
  document.spend(ITEM_WORK + (typeof item === 'string' ? item.length : 0))
  if (!isPlace(item)) return item
  const { text, at } = item
  if (text !== document) document.spend(text.end(at) - at)
  switch (text.kind(at)) {
    case 'number': {
      const n = text.number(at)
      return isInteger(n) ? n : Number(n)
    }
    case 'string':
      return text.string(at)
    case 'boolean':
      return text.source(at) === 'true'
    case 'null':
      return null
    default:
      return item
  }
}

export function numberOf(document: JsonText, operand: Operand): JsonNumber | undefined {
  const value = read(document, operand?.item)
  return isNumber(value) ? value : undefined
}

export function stringOf(document: JsonText, operand: Operand): string | undefined {
  const value = read(document, operand?.item)
  return typeof value === 'string' ? value : undefined
}

/** The item as a place, if it is of this kind. */
export function container(
  document: JsonText,
  item: Item | undefined,
  kind: 'array' | 'object',
): Place | null {
  const value = read(document, item)
  return isPlace(value) && value.text.kind(value.at) === kind ? value : null
}

/** The elements of an array, or the names of an object. */
export function* childrenOf({ text, at }: Place): Generator<Place, undefined> {
  for (let child = text.first(at); child >= 0; child = text.after(text.end(child))) yield { text, at: child }
}

/** Of an array, a list or several matches. One by one, because an array may have more than the heap holds. */
export function elementsOf(
  document: JsonText,
  operand: Operand,
): IteratorObject<Item, undefined> | undefined {
  if (operand !== undefined && 'items' in operand) return operand.items.values()
  const array = container(document, operand?.item, 'array')
  return array === null ? undefined : childrenOf(array)
}

/** The number of characters, elements or members. */
export function lengthOf(document: JsonText, operand: Operand): bigint | undefined {
  if (operand?.is === 'list') return BigInt(operand.items.length)
  const value = read(document, operand?.item)
  if (isPlace(value)) return BigInt(value.text.size(value.at))
  if (typeof value !== 'string') return undefined
  let characters = 0
  for (let i = 0; i < value.length; i++) if ((value.charCodeAt(i) & 0xc0) !== 0x80) characters++
  return BigInt(characters)
}

/** The operand as one value that JSON can express. */
export function itemOf(document: JsonText, operand: Operand): Item | undefined {
  if (operand === undefined) return undefined
  if ('items' in operand) return { text: arrayOf(document, operand.items), at: 0 }
  return typeof operand.item === 'number' && !Number.isFinite(operand.item) ? undefined : operand.item
}

export function arrayOf(document: JsonText, items: readonly Item[]): JsonText {
  const out = new Output()
  out.write('[')
  for (const [n, item] of items.entries()) {
    const from = out.length
    if (n > 0) out.write(',')
    if (isPlace(item)) out.copy(item.text, item.at, item.text.end(item.at))
    else out.write(isNumber(item) ? formatNumber(item) : JSON.stringify(item))
    document.spend(out.length - from)
  }
  out.write(']')
  return JsonText.of(out.bytes)
}
