/**
 * Schemas for the JSON that comes from other servers and from state files. A schema is a type guard, and
 * `Infer` gives its type, so each field is declared once.
 *
 * A schema only checks, and copies nothing. So the fields of a later release are kept and passed on, and a
 * check is cheap enough for a heartbeat, which may be sent for every commit.
 */

export type Schema<Value = unknown> = (value: unknown) => value is Value

/** The type of the values that fit a schema. */
export type Infer<Of> = Of extends Schema<infer Value> ? Value : never

type Fields = Readonly<Record<string, Schema>>
type OptionalIn<Of> = { [Name in keyof Of]: undefined extends Infer<Of[Name]> ? Name : never }[keyof Of]
type Inferred<Of> = { readonly [Name in keyof Of]: Infer<Of[Name]> }
type RecordOf<Of> = Inferred<Omit<Of, OptionalIn<Of>>> & Partial<Inferred<Pick<Of, OptionalIn<Of>>>>

export const flag: Schema<boolean> = value => typeof value === 'boolean'
export const anyString: Schema<string> = value => typeof value === 'string'
/** -1 stands for an unknown offset. */
export const count: Schema<number> = (value): value is number =>
  Number.isSafeInteger(value) && (value as number) >= -1
export const id: Schema<string> = matching(/^[0-9a-f]{0,40}$/)
/** Printable, without spaces and commas: it may stand in a log line or in INFO. */
export const word: Schema<string> = matching(/^[!-+\--~]{0,255}$/)
/** One character per byte. */
export const text: Schema<string> = (value): value is string =>
  typeof value === 'string' && !/[\u0100-\uffff]/.test(value)
export const texts: Schema<readonly string[]> = listOf(text)
export const port: Schema<number> = where(count, number => number >= 0 && number <= 65535)
export const address = record({ host: word, port })

export function matching(pattern: RegExp): Schema<string> {
  return (value): value is string => typeof value === 'string' && pattern.test(value)
}

/** Adds a condition that the type cannot express, such as a length. */
export function where<Value>(schema: Schema<Value>, holds: (value: Value) => boolean): Schema<Value> {
  return (value): value is Value => schema(value) && holds(value)
}

/**
 * Gives a value a narrower type than its check proves, such as the names that this release knows where a
 * later one may send others. Without a check, any value passes.
 */
export function assumed<Value>(check: (value: unknown) => boolean = () => true): Schema<Value> {
  return check as Schema<Value>
}

export function listOf<Item>(item: Schema<Item>): Schema<readonly Item[]> {
  return (value): value is Item[] => Array.isArray(value) && value.every(item)
}

/** An array that begins with these items; a later release may add others. */
export function tuple<Items extends Schema[]>(...items: Items): Schema<Inferred<Items>> {
  return assumed(value => Array.isArray(value) && items.every((item, at) => item(value[at])))
}

export function pairsOf<First, Second>(
  first: Schema<First>,
  second: Schema<Second>,
): Schema<readonly (readonly [First, Second])[]> {
  return listOf(assumed(pair => Array.isArray(pair) && first(pair[0]) && second(pair[1])))
}

export function oneOf<const Value>(values: readonly Value[]): Schema<Value> {
  return (value): value is Value => values.includes(value as Value)
}

export function anyOf<Options extends Schema[]>(...options: Options): Schema<Infer<Options[number]>> {
  return assumed(value => options.some(option => option(value)))
}

export function orNull<Value>(schema: Schema<Value>): Schema<Value | null> {
  return (value): value is Value | null => value === null || schema(value)
}

/** As a field of a record, it may be missing. */
export function optional<Value>(schema: Schema<Value>): Schema<Value | undefined> {
  return (value): value is Value | undefined => value === undefined || schema(value)
}

/**
 * An object with at least these fields; a later release may add others. Another record extends this one by
 * spreading its `fields`.
 */
export function record<Of extends Fields>(fields: Of): Schema<RecordOf<Of>> & { readonly fields: Of } {
  const entries = Object.entries(fields)
  const fits = (value: unknown): value is RecordOf<Of> =>
    typeof value === 'object' &&
    value !== null &&
    entries.every(([name, schema]) => schema((value as Record<string, unknown>)[name]))
  return Object.assign(fits, { fields })
}

/** The value of a JSON text, if it fits; otherwise null. */
export function parsed<Value>(
  json: string,
  schema: Schema<Value>,
  reviver?: (key: string, value: unknown) => unknown,
): Value | null {
  try {
    const value: unknown = JSON.parse(json, reviver)
    return schema(value) ? value : null
  } catch {
    return null
  }
}

/** Enough for the two sites of a deployment, before and after a change. */
const REMEMBERED = 8
const REMEMBERED_LENGTH_MAX = 16_384

/** `parsed` for texts that come again at each poll. Callers share the values, and must not change them. */
export function readerOf<Value>(schema: Schema<Value>): (json: unknown) => Value | null {
  const known: { readonly json: string; readonly value: Value | null }[] = []
  return json => {
    if (typeof json !== 'string') return null
    for (const each of known) if (each.json === json) return each.value
    const value = parsed(json, schema)
    if (json.length <= REMEMBERED_LENGTH_MAX && known.unshift({ json, value }) > REMEMBERED) known.pop()
    return value
  }
}

const jsons = new WeakMap<object, string>()

/** The JSON of a value that never changes, and is shown at each poll. */
export function jsonOf(value: object): string {
  return jsons.getOrInsertComputed(value, JSON.stringify)
}
