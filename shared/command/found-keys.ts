/** The keys of one request, in arrays that the next request reuses. */

/** One bit per flag of a key spec, in the order in which COMMAND lists them. */
export const keyBit = {
  RO: 1 << 0,
  RW: 1 << 1,
  OW: 1 << 2,
  RM: 1 << 3,
  access: 1 << 4,
  update: 1 << 5,
  insert: 1 << 6,
  delete: 1 << 7,
  not_key: 1 << 8,
  incomplete: 1 << 9,
  variable_flags: 1 << 10,
} as const

export type KeyFlag = keyof typeof keyBit

export function keyBits(flags: readonly KeyFlag[]): number {
  return flags.reduce((bits, flag) => bits | keyBit[flag], 0)
}

export function keyFlags(bits: number): KeyFlag[] {
  return (Object.keys(keyBit) as KeyFlag[]).filter(flag => (bits & keyBit[flag]) !== 0)
}

const KEYS_AT_FIRST = 16
/** Arrays for more keys than this are not kept for the next request. */
const KEYS_KEPT_MAX = 4096

export class FoundKeys {
  count: number
  /** For each of the first `count` keys: its argument, and how it is used, as a sum of `keyBit`s. */
  at: Int32Array
  use: Int32Array

  constructor() {
    this.count = 0
    this.at = new Int32Array(KEYS_AT_FIRST)
    this.use = new Int32Array(KEYS_AT_FIRST)
  }

  clear(): void {
    this.count = 0
    if (this.at.length > KEYS_KEPT_MAX) this.resize(KEYS_AT_FIRST)
  }

  add(at: number, use: number): void {
    if (this.count === this.at.length) this.resize(2 * this.count)
    this.at[this.count] = at
    this.use[this.count++] = use
  }

  private resize(length: number): void {
    const { at, use, count } = this
    this.at = new Int32Array(length)
    this.use = new Int32Array(length)
    this.at.set(at.subarray(0, count))
    this.use.set(use.subarray(0, count))
  }
}
