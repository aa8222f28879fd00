/** Passwords that a tool sets. None is an argument, which other users of the machine could see. */
import { text } from 'node:stream/consumers'
import { Mistake } from '../../core/errors/mistake.ts'
import { randomHex, shell } from '../../core/io/ports.ts'

export function randomPassword(): string {
  return randomHex(24)
}

/** @param otherwise the message if stdin is a terminal, or empty */
export async function passwordOnStdin(otherwise: string): Promise<string> {
  const password = shell().stdin.isTTY ? '' : (await text(shell().stdin)).replace(/[\r\n]+$/, '')
  if (password === '') throw new Mistake(otherwise)
  return checkedPassword(password)
}

/** A shell's `$(cat file)` keeps a carriage return and a byte order mark. */
export function checkedPassword(password: string): string {
  if (/[\r\n\0\ufffd\ufeff]/.test(password))
    throw new Mistake(
      'The new password must be one line of UTF-8, without a carriage return or byte order mark.',
    )
  return password
}
