/**
 * Turns the CBOR (RFC 8949) in which Redis 8.8 saves a document into its text. Arrays of numbers of one kind
 * are typed arrays (RFC 8746). A general decoder would make objects, and lose the order of members and `1.0`.
 */
import { latin1 } from '../../../shared/bytes/text.ts'
import { JsonError, LOADED_DEPTH_MAX, tooDeep } from './limits.ts'
import { formatRounded, fromBrainFloat, type Precision } from './numbers.ts'
import { Output } from './output.ts'

const [UNSIGNED, NEGATIVE, BYTES, TEXT, ARRAY, MAP, TAG] = [0, 1, 2, 3, 4, 5, 6]
const WORDS: Readonly<Record<number, string>> = { 244: 'false', 245: 'true', 246: 'null' }
const FLOAT16 = 249
const FLOAT64 = 251
/** The tags of typed arrays: bits for float, signed and little-endian, and two for the width. */
const [TYPED_FIRST, TYPED_LAST] = [64, 86]
const BRAIN_FLOATS = 0x10000
const FLOATS: Readonly<Record<number, Precision>> = { 2: 'FP16', 4: 'FP32', 8: 'FP64' }

/** @throws JsonError */
export function textOfCbor(bytes: Uint8Array): Uint8Array {
  const reader = new CborReader(bytes)
  reader.item(0)
  if (reader.at < bytes.length) throw new JsonError('bytes after the CBOR')
  return reader.out.bytes
}

class CborReader {
  readonly out = new Output()
  at = 0
  private readonly bytes: Uint8Array
  private readonly view: DataView

  constructor(bytes: Uint8Array) {
    this.bytes = bytes
    this.view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
  }

  item(depth: number): void {
    const { out } = this
    const first = this.bytes[this.take(1)]!
    const major = first >>> 5
    if (first in WORDS) return out.write(WORDS[first]!)
    if (first >= FLOAT16 && first <= FLOAT64)
      return out.write(formatRounded(this.float(2 << (first - FLOAT16), false), 'FP64'))
    const n = this.argument(first)
    if (major === UNSIGNED || major === NEGATIVE) return out.write(String(major === UNSIGNED ? n : -1n - n))
    if (major === TEXT) return out.write(JSON.stringify(latin1(this.bytes, this.take(Number(n)), Number(n))))
    if (major === TAG) return this.typedArray(Number(n))
    if (major !== ARRAY && major !== MAP) throw new JsonError(`the CBOR item ${first}`)
    if (depth >= LOADED_DEPTH_MAX) throw tooDeep()
    out.write(major === MAP ? '{' : '[')
    for (let k = 0; k < n; k++) {
      if (k > 0) out.write(',')
      this.item(depth + 1)
      if (major === ARRAY) continue
      out.write(':')
      this.item(depth + 1)
    }
    out.write(major === MAP ? '}' : ']')
  }

  private typedArray(tag: number): void {
    const isBrain = tag === BRAIN_FLOATS
    const isFloat = (tag & 16) !== 0
    const width = isBrain ? 2 : (isFloat ? 2 : 1) << (tag & 3)
    const isLittle = isBrain || (tag & 4) !== 0
    const first = this.bytes[this.take(1)]!
    const count = Number(this.argument(first)) / width
    const isKnown = isBrain || (tag >= TYPED_FIRST && tag <= TYPED_LAST && width <= 8)
    if (!isKnown || first >>> 5 !== BYTES || !Number.isInteger(count))
      throw new JsonError(`the CBOR tag ${tag}`)
    this.out.write('[')
    for (let k = 0; k < count; k++) {
      if (k > 0) this.out.write(',')
      if (isFloat) this.out.write(formatRounded(this.float(width, isLittle), FLOATS[width]!))
      else {
        const n = this.unsigned(width, isLittle)
        if (isBrain) this.out.write(formatRounded(fromBrainFloat(Number(n)), 'BF16'))
        else this.out.write(String((tag & 8) === 0 ? n : BigInt.asIntN(8 * width, n)))
      }
    }
    this.out.write(']')
  }

  private argument(first: number): bigint {
    const low = first & 31
    if (low > 27) throw new JsonError(`the CBOR item ${first}`)
    return low < 24 ? BigInt(low) : this.unsigned(1 << (low - 24), false)
  }

  private unsigned(width: number, isLittle: boolean): bigint {
    const { view } = this
    const at = this.take(width)
    if (width === 8) return view.getBigUint64(at, isLittle)
    if (width === 1) return BigInt(view.getUint8(at))
    return BigInt(width === 2 ? view.getUint16(at, isLittle) : view.getUint32(at, isLittle))
  }

  private float(width: number, isLittle: boolean): number {
    const { view } = this
    const at = this.take(width)
    if (width === 2) return view.getFloat16(at, isLittle)
    return width === 4 ? view.getFloat32(at, isLittle) : view.getFloat64(at, isLittle)
  }

  /** Returns the position of the next `count` bytes. */
  private take(count: number): number {
    if (this.at + count > this.bytes.length) throw new JsonError('CBOR that is cut short')
    return (this.at += count) - count
  }
}
