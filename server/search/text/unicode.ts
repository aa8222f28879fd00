/** Words are UTF-8, held as Latin-1 like all bytes. Only here do they become Unicode text, and return. */
const NOT_ASCII = /[\u0080-\uffff]/
/** Redis knows the cases of Unicode 9. These are all characters but the capitals that have come since. */
const OF_UNICODE_9 =
  /[^\u1c89-\u1cbf\u2c2f\ua7b8-\ua7f5\u{10570}-\u{10595}\u{10d50}-\u{10d65}\u{16e40}-\u{16eb8}]{1,4096}/gu

export function decoded(bytes: string): string {
  return NOT_ASCII.test(bytes) ? Buffer.from(bytes, 'latin1').toString('utf8') : bytes
}

export function encoded(text: string): string {
  return NOT_ASCII.test(text) ? Buffer.from(text, 'utf8').toString('latin1') : text
}

/** In lower case. In what is not UTF-8, only the letters of ASCII change. */
export function folded(bytes: string): string {
  if (!NOT_ASCII.test(bytes)) return bytes.toLowerCase()
  const text = decoded(bytes)
  if (encoded(text) !== bytes) return bytes.replace(/[A-Z]+/g, run => run.toLowerCase())
  // The form of a sigma depends on what follows, so a prefix would differ from the start of its word.
  return encoded(text.replace(OF_UNICODE_9, run => run.toLowerCase()).replaceAll('\u03c2', '\u03c3'))
}

/** Unicode's full case folding, which unlike lower case makes `ss` of a sharp s. */
export function fullyFolded(bytes: string): string {
  const lower = folded(bytes)
  const text = decoded(lower)
  if (text === lower || encoded(text) !== lower) return lower
  return encoded(text.replace(/\p{Changes_When_Casefolded}/gu, each => each.toUpperCase().toLowerCase()))
}
