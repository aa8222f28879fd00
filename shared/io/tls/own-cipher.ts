/** The TLS for the encrypted links of a thread that has our event loop. The others use Node's. */
import { createRequire } from 'node:module'
import { own } from '../loop/own-loop.ts'
import type * as Cipher from './link-cipher.ts'

let loaded: typeof Cipher.LinkCipher | null | undefined

export function ownCipher(): typeof Cipher.LinkCipher | null {
  if (own.loop === null) return null
  if (loaded !== undefined) return loaded
  try {
    loaded = (createRequire(import.meta.url)('./link-cipher.ts') as typeof Cipher).LinkCipher
  } catch {
    // This Node does not export the functions of OpenSSL.
    loaded = null
  }
  return loaded
}
