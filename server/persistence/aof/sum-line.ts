/** The line in an append only file with the CRC32 of all bytes before it. */
import { latin1Bytes } from '../../../shared/bytes/text.ts'

export const CRC = '#CRC:'

export function sumLine(sum: number): Uint8Array {
  return latin1Bytes(`${CRC}${sum.toString(16).padStart(8, '0')}\r\n`)
}
