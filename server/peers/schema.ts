/** Checks of the JSON that comes from other servers and from state files. */

export type Schema = (value: unknown) => boolean

export const flag: Schema = value => typeof value === 'boolean'
/** -1 stands for an unknown offset. */
export const count: Schema = value => Number.isSafeInteger(value) && (value as number) >= -1
export const id: Schema = value => typeof value === 'string' && /^[0-9a-f]{0,40}$/.test(value)
/** Printable, without spaces and commas: it may stand in a log line or in INFO. */
export const word: Schema = value => typeof value === 'string' && /^[!-+\--~]{0,255}$/.test(value)
export const port: Schema = value => count(value) && (value as number) >= 0 && (value as number) <= 65535

export function oneOf(values: readonly unknown[]): Schema {
  return value => values.includes(value)
}

export function orNull(shape: Schema): Schema {
  return value => value === null || shape(value)
}

export function optional(shape: Schema): Schema {
  return value => value === undefined || shape(value)
}

/** An object with at least these fields; a later release may add others. */
export function record(fields: Readonly<Record<string, Schema>>): Schema {
  const entries = Object.entries(fields)
  return value =>
    typeof value === 'object' &&
    value !== null &&
    entries.every(([name, shape]) => shape((value as Record<string, unknown>)[name]))
}

export const address: Schema = record({ host: word, port })

/** The value of a JSON text, if it has the shape; otherwise null. */
export function parsed<Value>(text: string, shape: Schema): Value | null {
  try {
    const value: unknown = JSON.parse(text)
    return shape(value) ? (value as Value) : null
  } catch {
    return null
  }
}
