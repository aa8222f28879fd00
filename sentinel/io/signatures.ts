/**
 * Signs hellos with a password (core/hellos/proof.ts). Every subscriber of the channel sees the signatures,
 * so the key is derived with scrypt: guessing the password from one is far slower than guessing it with AUTH.
 */
import { createHmac, scryptSync } from 'node:crypto'

/** Passwords rarely change; a sentinel has one for its peers and one for each master at most. */
const KEYS_MAX = 1000
const keys = new Map<string, Buffer>()

/** Both texts are latin1. The first use of a password takes about 50 ms. */
export function sign(password: string, text: string): string {
  return createHmac('sha256', keyOf(password)).update(text, 'latin1').digest('hex')
}

function keyOf(password: string): Buffer {
  if (password === '') return Buffer.alloc(0)
  let key = keys.get(password)
  if (key === undefined) {
    if (keys.size >= KEYS_MAX) keys.clear()
    key = scryptSync(Buffer.from(password, 'latin1'), 'holdfast sentinel hello', 32)
    keys.set(password, key)
  }
  return key
}
