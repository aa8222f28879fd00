/** Makes the arena's tables longer as it grows. */
type Table = Uint8Array | Int16Array | Uint16Array | Int32Array | Float64Array

/** `table` if it has `length` elements, else a copy with at least twice as many; the new ones are 0. */
export function widened<T extends Table>(table: T, length: number): T {
  if (length <= table.length) return table
  const wider = new (table.constructor as new (length: number) => T)(Math.max(length, 2 * table.length))
  wider.set(table)
  return wider
}
