/** Requests that this process sends to others. */

/** A command and its arguments; a string has one character per byte. */
export type Words = readonly (string | Uint8Array)[]

/** A server ignores it. */
export const BLANK_LINE: Uint8Array = Buffer.from('\r\n')

/** As an array of bulk strings, in new memory. */
export function encodeRequest(words: Words): Uint8Array {
  const parts: Uint8Array[] = []
  let text = `*${words.length}\r\n`
  for (const word of words) {
    text += `$${word.length}\r\n`
    if (typeof word === 'string') text += `${word}\r\n`
    else {
      parts.push(Buffer.from(text, 'latin1'), word)
      text = '\r\n'
    }
  }
  const rest = Buffer.from(text, 'latin1')
  return parts.length === 0 ? rest : Buffer.concat([...parts, rest])
}

/** `user` is '' for the default user. */
export function authRequest(user: string, password: string): [string, ...string[]] {
  return user === '' ? ['AUTH', password] : ['AUTH', user, password]
}
