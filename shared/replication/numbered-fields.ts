/** Lists in INFO. Looking their lines up costs less than searching all of its names. */

/**
 * The values of the fields `name0`, `name1` and so on.
 * @param otherName what some lines of the same list are called
 */
export function numbered(
  info: Readonly<Record<string, string | undefined>>,
  name: string,
  otherName = name,
): string[] {
  const values: string[] = []
  for (;;) {
    const value = info[name + values.length] ?? info[otherName + values.length]
    if (value === undefined) return values
    values.push(value)
  }
}
