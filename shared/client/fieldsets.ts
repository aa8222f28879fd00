/** The lists of fields that a connection has named with HIMPORT PREPARE. They count in its `keptBytes`. */

export interface Fieldset {
  /** In the order of the hash; `place` is that of the field's value in HIMPORT SET, from 0. */
  readonly fields: readonly { readonly name: string; readonly place: number }[]
  readonly bytes: number
}

interface Keeper {
  fieldsets: Map<string, Fieldset> | null
  keep(bytes: number): void
}

/** Returns whether it existed. */
export function discardFieldset(client: Keeper, name: string): boolean {
  const fieldset = client.fieldsets?.get(name)
  if (fieldset === undefined) return false
  client.keep(-fieldset.bytes)
  return client.fieldsets!.delete(name)
}

/** Returns their number. */
export function discardFieldsets(client: Keeper): number {
  const names = [...(client.fieldsets?.keys() ?? [])]
  for (const name of names) discardFieldset(client, name)
  return names.length
}
