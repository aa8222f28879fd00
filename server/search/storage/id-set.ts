/** A set of document numbers for one query. It becomes a bitmap when clearing one is worth it. */
const FEW_MIN = 32
const BITS_PER_MEMBER = 4096

export class IdSet {
  private readonly few = new Set<number>()
  private bits: Int32Array | null = null
  private readonly end: number

  /** Most numbers are below `end`; only documents that came later have greater ones. */
  constructor(end: number) {
    this.end = end
  }

  has(id: number): boolean {
    const { bits } = this
    return bits !== null && id < this.end ? (bits[id >>> 5]! & (1 << id)) !== 0 : this.few.has(id)
  }

  /** False if it was there. */
  add(id: number): boolean {
    const { bits, few } = this
    if (bits !== null && id < this.end) return mark(bits, id)
    const { size } = few
    if (few.add(id).size === size) return false
    if (bits === null && size >= Math.max(FEW_MIN, this.end / BITS_PER_MEMBER)) {
      this.bits = new Int32Array(Math.ceil(this.end / 32))
      for (const each of few) if (each < this.end) mark(this.bits, each)
    }
    return true
  }
}

function mark(bits: Int32Array, id: number): boolean {
  const before = bits[id >>> 5]!
  return (bits[id >>> 5] = before | (1 << id)) !== before
}
