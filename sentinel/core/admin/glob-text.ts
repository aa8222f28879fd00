/* Redis's glob for the core's strings, which have one byte per character. */
import { matchGlob } from '../../../shared/bytes/glob.ts'
import { latin1Bytes } from '../../../shared/bytes/text.ts'

export function globText(pattern: string, text: string, nocase = false): boolean {
  const bytes = latin1Bytes(pattern)
  return matchGlob(bytes, 0, bytes.length, latin1Bytes(text), 0, text.length, nocase)
}
