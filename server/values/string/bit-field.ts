/**
 * Integers of 1 to 64 bits at any bit position of a string, as in BITFIELD: the highest bit comes first. Up
 * to 32 bits they are computed as plain numbers, above that as bigints.
 */

export interface FieldType {
  readonly signed: boolean
  /** 1 to 63; also 64 when signed. */
  readonly bits: number
}

export type Overflow = 'WRAP' | 'SAT' | 'FAIL'

const MAX_OF_BITS = Array.from({ length: 64 }, (_, bits) => 2n ** BigInt(bits) - 1n)

/** Reads the field at bit `offset` of the string `bytes[at, at + length)`, which is followed by zeros. */
export function readField(
  bytes: Uint8Array,
  at: number,
  length: number,
  { signed, bits }: FieldType,
  offset: number,
): bigint {
  const first = Math.floor(offset / 8)
  const last = Math.floor((offset + bits - 1) / 8)
  const spare = 7 - ((offset + bits - 1) % 8)
  if (bits <= 32) {
    let number = 0
    for (let i = first; i <= last; i++) number = number * 256 + (i < length ? bytes[at + i]! : 0)
    const top = (number / (1 << spare)) << (32 - bits)
    return BigInt(signed ? top >> (32 - bits) : top >>> (32 - bits))
  }
  let value = 0n
  for (let i = first; i <= last; i++) value = (value << 8n) | BigInt(i < length ? bytes[at + i]! : 0)
  value >>= BigInt(spare)
  return signed ? BigInt.asIntN(bits, value) : BigInt.asUintN(bits, value)
}

/** Writes a field, which must lie within the string. */
export function writeField(
  bytes: Uint8Array,
  at: number,
  { bits }: FieldType,
  offset: number,
  value: bigint,
): void {
  writeBits(bytes, at, offset + bits, Math.min(bits, 32), value)
  if (bits > 32) writeBits(bytes, at, offset + bits - 32, bits - 32, value >> 32n)
}

/** Writes the lowest `left` bits of a value, up to 32, so that they end before bit `end`. */
function writeBits(bytes: Uint8Array, at: number, end: number, left: number, value: bigint): void {
  let rest = Number(BigInt.asIntN(32, value))
  while (left > 0) {
    // Writes the part of the field that is in its last byte, then in the one before.
    const unused = (8 - (end % 8)) % 8
    const here = Math.min(left, 8 - unused)
    const i = at + Math.floor((end - 1) / 8)
    const mask = (0xff >>> (8 - here)) << unused
    bytes[i] = (bytes[i]! & ~mask) | ((rest << unused) & mask)
    rest >>= here
    left -= here
    end -= here
  }
}

/**
 * The value that the field gets: `value`, or what the overflow rule makes of it; null when it does not fit
 * and the rule is to fail.
 */
export function fitField({ signed, bits }: FieldType, value: bigint, overflow: Overflow): bigint | null {
  const max = MAX_OF_BITS[signed ? bits - 1 : bits]!
  const min = signed ? -max - 1n : 0n
  if (value >= min && value <= max) return value
  if (overflow === 'FAIL') return null
  if (overflow === 'SAT') return value > max ? max : min
  return signed ? BigInt.asIntN(bits, value) : BigInt.asUintN(bits, value)
}
