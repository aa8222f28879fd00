/** Lists in INFO. Looking their lines up costs less than searching all of its names. */

/** The values of the fields `name0`, `name1` and so on. */
export function numbered(info: Readonly<Record<string, string | undefined>>, name: string): string[] {
  const values: string[] = []
  for (let value = info[`${name}0`]; value !== undefined; value = info[name + values.length])
    values.push(value)
  return values
}
