/** The bytes that give a JSON text its structure. */
export const QUOTE = 0x22
export const COMMA = 0x2c
export const COLON = 0x3a
export const BACKSLASH = 0x5c
export const OPEN_ARRAY = 0x5b
export const CLOSE_ARRAY = 0x5d
export const OPEN_OBJECT = 0x7b
export const CLOSE_OBJECT = 0x7d

/** The position of the quote that ends the string which begins at `at`. */
export function closingQuote(bytes: Uint8Array, at: number): number {
  let i = at + 1
  for (let c = bytes[i]!; c !== QUOTE; c = bytes[i]!) i += c === BACKSLASH ? 2 : 1
  return i
}
