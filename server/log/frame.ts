/**
 * How the append only file holds the log: each write is a frame of two annotations around its commands.
 *
 *   #W:<number of bytes of the commands>
 *   <commands>
 *   #CRC:<CRC32 of the whole file before this line, 8 hex digits>
 *
 * The first line tells a write that a crash has torn, which nothing verifies, from commands that another
 * program has appended. The second may also stand alone.
 */

const HEAD = '#W:'
export const CRC = '#CRC:'
export const SUM_BYTES = 15
/** A frame with more bytes of the log than this has a single command or transaction. */
export const FRAME_MAX: number = 256 * 1024

const HEX = '0123456789abcdef'
const [CR, LF, ZERO, LETTER_A] = [13, 10, 48, 97]

/** The size of the first line of a frame with that many bytes of the log. */
export function headBytes(length: number): number {
  let bytes = HEAD.length + 3
  for (let power = 10; power <= length; power *= 10) bytes++
  return bytes
}

/** Puts that line at the beginning of `bytes`, and returns its end. */
export function putHead(bytes: Uint8Array, length: number): number {
  const end = putLine(bytes, 0, HEAD, headBytes(length))
  for (let at = end - 3, rest = length; at >= HEAD.length; at--, rest = Math.floor(rest / 10))
    bytes[at] = ZERO + (rest % 10)
  return end
}

/** The length in the line at that place; 0 unless it is the first of a frame. */
export function readHead(bytes: Uint8Array, at: number): number {
  if (!beginsWith(bytes, at, HEAD)) return 0
  let length = 0
  let end = at + HEAD.length
  for (; end < at + 16 && bytes[end]! >= ZERO && bytes[end]! <= ZERO + 9; end++)
    length = 10 * length + bytes[end]! - ZERO
  return endsLine(bytes, end) && end + 2 - at === headBytes(length) ? length : 0
}

/** Returns the end of the line. */
export function putSum(bytes: Uint8Array, at: number, sum: number): number {
  for (let i = 0; i < 8; i++) bytes[at + CRC.length + i] = HEX.charCodeAt((sum >>> (28 - 4 * i)) & 15)
  return putLine(bytes, at, CRC, SUM_BYTES)
}

export function sumLine(sum: number): Uint8Array {
  const line = Buffer.alloc(SUM_BYTES)
  putSum(line, 0, sum)
  return line
}

/** The sum in the line at that place; -1 for any other line. */
export function readSum(bytes: Uint8Array, at: number): number {
  if (!beginsWith(bytes, at, CRC) || !endsLine(bytes, at + SUM_BYTES - 2)) return -1
  let sum = 0
  for (let i = 0; i < 8; i++) {
    const byte = bytes[at + CRC.length + i]!
    const digit = (byte < LETTER_A ? byte - ZERO : byte - LETTER_A + 10) & 15
    if (HEX.charCodeAt(digit) !== byte) return -1
    sum = (sum << 4) | digit
  }
  return sum >>> 0
}

function putLine(bytes: Uint8Array, at: number, name: string, size: number): number {
  for (let i = 0; i < name.length; i++) bytes[at + i] = name.charCodeAt(i)
  bytes[at + size - 2] = CR
  bytes[at + size - 1] = LF
  return at + size
}

function beginsWith(bytes: Uint8Array, at: number, name: string): boolean {
  for (let i = 0; i < name.length; i++) if (bytes[at + i] !== name.charCodeAt(i)) return false
  return true
}

function endsLine(bytes: Uint8Array, at: number): boolean {
  return bytes[at] === CR && bytes[at + 1] === LF
}
