/** Adds the white space that JSON.GET is asked for. */
import {
  CLOSE_ARRAY,
  CLOSE_OBJECT,
  COLON,
  COMMA,
  closingQuote,
  OPEN_ARRAY,
  OPEN_OBJECT,
  QUOTE,
} from './characters.ts'
import { Output } from './output.ts'

/** Latin-1. */
export interface Layout {
  indent: string
  newline: string
  space: string
}

export function layOut(bytes: Uint8Array, { indent, newline, space }: Layout): Uint8Array {
  const out = new Output()
  let [depth, written] = [0, 0]
  const insert = (at: number, text: string, indents: number): void => {
    out.add(bytes, written, at - written)
    written = at
    out.write(text)
    for (let n = 0; n < indents && indent !== ''; n++) out.write(indent)
  }
  for (let i = 0; i < bytes.length; i++) {
    const c = bytes[i]!
    if (c === QUOTE) i = closingQuote(bytes, i)
    else if (c === COLON) insert(i + 1, space, 0)
    else if (c === COMMA) insert(i + 1, newline, depth)
    else if (c === CLOSE_ARRAY || c === CLOSE_OBJECT) insert(i, newline, --depth)
    else if (c === OPEN_ARRAY || c === OPEN_OBJECT) {
      if (bytes[i + 1] === c + 2) i++
      else insert(i + 1, newline, ++depth)
    }
  }
  insert(bytes.length, '', 0)
  return out.bytes
}
