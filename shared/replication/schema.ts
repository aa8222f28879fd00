/** Checks of the JSON that comes from other servers and from state files. */

export type Schema = (value: unknown) => boolean

export const flag: Schema = value => typeof value === 'boolean'
/** -1 stands for an unknown offset. */
export const count: Schema = value => Number.isSafeInteger(value) && (value as number) >= -1
export const id: Schema = matching(/^[0-9a-f]{0,40}$/)
/** Printable, without spaces and commas: it may stand in a log line or in INFO. */
export const word: Schema = matching(/^[!-+\--~]{0,255}$/)
/** One character per byte. */
export const text: Schema = value => typeof value === 'string' && !/[\u0100-\uffff]/.test(value)
export const port: Schema = value => count(value) && (value as number) >= 0 && (value as number) <= 65535

export function matching(pattern: RegExp): Schema {
  return value => typeof value === 'string' && pattern.test(value)
}

export function listOf(schema: Schema): Schema {
  return value => Array.isArray(value) && value.every(schema)
}

/** A list of `[first, second]`. */
export function pairsOf(second: Schema, first: Schema = text): Schema {
  return listOf(pair => Array.isArray(pair) && first(pair[0]) && second(pair[1]))
}

export function oneOf(values: readonly unknown[]): Schema {
  return value => values.includes(value)
}

export function orNull(schema: Schema): Schema {
  return value => value === null || schema(value)
}

export function optional(schema: Schema): Schema {
  return value => value === undefined || schema(value)
}

/** An object with at least these fields; a later release may add others. */
export function record(fields: Readonly<Record<string, Schema>>): Schema {
  const entries = Object.entries(fields)
  return value =>
    typeof value === 'object' &&
    value !== null &&
    entries.every(([name, schema]) => schema((value as Record<string, unknown>)[name]))
}

export const address: Schema = record({ host: word, port })

/** The value of a JSON text, if it fits; otherwise null. */
export function parsed<Value>(
  json: string,
  schema: Schema,
  reviver?: (key: string, value: unknown) => unknown,
): Value | null {
  try {
    const value: unknown = JSON.parse(json, reviver)
    return schema(value) ? (value as Value) : null
  } catch {
    return null
  }
}

/** Enough for the two sites of a deployment, before and after a change. */
const REMEMBERED = 8
const REMEMBERED_LENGTH_MAX = 16_384

/** `parsed` for texts that come again at each poll. Callers share the values, and must not change them. */
export function readerOf<Value>(schema: Schema): (json: unknown) => Value | null {
  const known: { readonly json: string; readonly value: Value | null }[] = []
  return json => {
    if (typeof json !== 'string') return null
    for (const each of known) if (each.json === json) return each.value
    const value = parsed<Value>(json, schema)
    if (json.length <= REMEMBERED_LENGTH_MAX && known.unshift({ json, value }) > REMEMBERED) known.pop()
    return value
  }
}

const texts = new WeakMap<object, string>()

/** The JSON of a value that never changes, and is shown at each poll. */
export function jsonOf(value: object): string {
  return texts.getOrInsertComputed(value, JSON.stringify)
}
