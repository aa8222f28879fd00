/** Fields of the answers of S3 and STS. Those that we read have no attributes, and are not recursive. */
const ENTITIES: Readonly<Record<string, string>> = { amp: '&', lt: '<', gt: '>', quot: '"', apos: "'" }

/** The content of each element of that name. */
export function elementsIn(xml: string, name: string): string[] {
  return xml
    .split(`<${name}>`)
    .slice(1)
    .map(rest => rest.split(`</${name}>`, 1)[0]!)
}

/** Of the first such element; '' without one. */
export function textIn(xml: string, name: string): string {
  return (elementsIn(xml, name)[0] ?? '').replace(
    /&(?:(amp|lt|gt|quot|apos)|#(\d{1,6}|x[\da-fA-F]{1,5}));/g,
    (_, entity, number) => ENTITIES[entity] ?? String.fromCodePoint(Number(`0${number}`)),
  )
}

/** Of an error only the code is ever repeated: its message may quote the credentials. */
export function errorCodeIn(xml: string): string {
  return /^[A-Za-z.]{1,64}$/.exec(textIn(xml, 'Code'))?.[0] ?? 'an unknown error'
}
