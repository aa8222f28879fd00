/** Requests that this process sends to others. */
import { latin1Bytes } from '../bytes/text.ts'

/** A command and its arguments; a string has one character per byte. */
export type Words = readonly (string | Uint8Array)[]

/** As an array of bulk strings, in new memory. */
export function encodeRequest(words: Words): Uint8Array {
  const parts: Uint8Array[] = []
  let text = `*${words.length}\r\n`
  for (const word of words) {
    text += `$${word.length}\r\n`
    if (typeof word === 'string') text += `${word}\r\n`
    else {
      parts.push(latin1Bytes(text), word)
      text = '\r\n'
    }
  }
  return parts.length === 0 ? latin1Bytes(text) : Buffer.concat([...parts, latin1Bytes(text)])
}

/** `user` is '' for the default user. */
export function authRequest(user: string, password: string): string[] {
  return user === '' ? ['AUTH', password] : ['AUTH', user, password]
}
