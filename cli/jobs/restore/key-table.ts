/** The digests of many keys, outside the heap: 17 bytes for each place, and no names. */
import type { Digest } from '../../../server/digest/hasher.ts'

const WORDS = 4
const FULL_SHARE = 0.75

/** How a key of the target compares with the backup. It is `new` until the backup has shown it. */
export const fate = { absent: 0, new: 1, changed: 2, same: 3 } as const

export class KeyTable {
  size = 0
  /** For each place, the ID of a key and the digest of its value. */
  private words = new Int32Array(WORDS * 1024)
  private fates = new Uint8Array(1024)

  add(id: Digest, digest: Digest): void {
    if (++this.size > FULL_SHARE * this.fates.length) this.grow()
    const place = this.placeOf(id.high, id.low)
    const { words } = this
    words[WORDS * place] = id.high
    words[WORDS * place + 1] = id.low
    words[WORDS * place + 2] = digest.high
    words[WORDS * place + 3] = digest.low
    this.fates[place] = fate.new
  }

  fateOf({ high, low }: Digest): number {
    return this.fates[this.placeOf(high, low)]!
  }

  /** Records and returns the fate of a key that the backup has. `digest` is asked only if we have it too. */
  compare({ high, low }: Digest, digest: () => Digest): number {
    const place = this.placeOf(high, low)
    if (this.fates[place] === fate.absent) return fate.absent
    const other = digest()
    const isSame = this.words[WORDS * place + 2] === other.high && this.words[WORDS * place + 3] === other.low
    return (this.fates[place] = isSame ? fate.same : fate.changed)
  }

  private placeOf(high: number, low: number): number {
    const { fates, words } = this
    const mask = fates.length - 1
    let place = low & mask
    while (
      fates[place] !== fate.absent &&
      (words[WORDS * place] !== high || words[WORDS * place + 1] !== low)
    )
      place = (place + 1) & mask
    return place
  }

  private grow(): void {
    const { fates, words } = this
    this.words = new Int32Array(2 * words.length)
    this.fates = new Uint8Array(2 * fates.length)
    for (let from = 0; from < fates.length; from++) {
      if (fates[from] === fate.absent) continue
      const to = this.placeOf(words[WORDS * from]!, words[WORDS * from + 1]!)
      for (let word = 0; word < WORDS; word++) this.words[WORDS * to + word] = words[WORDS * from + word]!
      this.fates[to] = fates[from]!
    }
  }
}
