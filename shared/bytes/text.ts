/**
 * Converts between bytes and text. A JavaScript string represents bytes as one character each (latin1), so
 * any bytes can be converted back. Short ranges are converted by loops, long ones by native calls: below
 * about 64 bytes the call costs more than the work.
 */
import { sameBytes } from './copy.ts'

const NATIVE_FROM = 64
/** Reading a character of a string costs several times as much as reading a byte. */
const NATIVE_TEXT_FROM = 12
/** V8's longest string has 2^29 - 24 characters; this leaves room for the words of a message around it. */
const TEXT_MAX = 2 ** 29 - 1024

const latin1Slice = Buffer.prototype.latin1Slice
const latin1Write = Buffer.prototype.latin1Write

/**
 * `bytes[off, off + len)` as a string with one character per byte. It ends after TEXT_MAX bytes, so use it
 * for names and messages, not for values.
 */
export function latin1(bytes: Uint8Array, off = 0, len = bytes.length - off): string {
  if (len > 10) return latin1Slice.call(bytes as Buffer, off, off + Math.min(len, TEXT_MAX))
  let text = ''
  for (let i = 0; i < len; i++) text += String.fromCharCode(bytes[off + i]!)
  return text
}

/** The bytes of a latin1 string, in a new array. */
export function latin1Bytes(text: string): Uint8Array {
  const bytes = new Uint8Array(text.length)
  writeLatin1(bytes, 0, text)
  return bytes
}

/** Writes a latin1 string at `target[off]`; returns the offset after it. */
export function writeLatin1(target: Uint8Array, off: number, text: string): number {
  const len = text.length
  // A small target may lie in V8's heap, and a native call would first move it out.
  const isNative = len >= NATIVE_TEXT_FROM && target.length > NATIVE_FROM && off + len <= target.length
  // Reading a character flattens the string. If the native call has to, and collects garbage, V8 may abort.
  for (let i = 0; i < (isNative ? 1 : len); i++) target[off + i] = text.charCodeAt(i)
  if (isNative) latin1Write.call(target as Buffer, text, off, len)
  return off + len
}

/**
 * A message for people, who read UTF-8. Its parts may be ordinary strings or bytes: the bytes that are valid
 * UTF-8 are decoded, which would otherwise be encoded a second time.
 */
export function readable(message: string): string {
  return message.replace(/[\xc2-\xf4][\x80-\xbf]{1,3}/g, sequence => {
    const text = Buffer.from(sequence, 'latin1').toString()
    return text.includes('\ufffd') ? sequence : text
  })
}

/** A copy of `bytes[off, off + len)` with its own memory; `slice` of a Buffer is only a view. */
export function copyOf(bytes: Uint8Array, off: number, len: number): Uint8Array<ArrayBuffer> {
  if (len >= NATIVE_FROM) return Uint8Array.prototype.slice.call(bytes, off, off + len)
  const copy = new Uint8Array(len)
  for (let i = 0; i < len; i++) copy[i] = bytes[off + i]!
  return copy
}

/** Whether two ranges have the same bytes. */
export function equalBytes(
  a: Uint8Array,
  aOff: number,
  aLen: number,
  b: Uint8Array,
  bOff: number,
  bLen: number,
): boolean {
  return aLen === bLen && sameBytes(a, aOff, b, bOff, aLen)
}

/**
 * Compares two ranges like memcmp; if one is a prefix of the other, the shorter comes first. Negative, 0 or
 * positive.
 */
export function compareBytes(
  a: Uint8Array,
  aOff: number,
  aLen: number,
  b: Uint8Array,
  bOff: number,
  bLen: number,
): number {
  const common = aLen < bLen ? aLen : bLen
  if (common >= NATIVE_FROM) {
    return Buffer.compare(a.subarray(aOff, aOff + aLen), b.subarray(bOff, bOff + bLen))
  }
  for (let i = 0; i < common; i++) {
    const difference = a[aOff + i]! - b[bOff + i]!
    if (difference !== 0) return difference
  }
  return aLen - bLen
}
