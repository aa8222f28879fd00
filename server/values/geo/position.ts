/**
 * Positions on the globe as scores of a sorted set: longitude and latitude are divided into 2^26 steps each,
 * and their bits are interleaved (latitude has the even ones) to a 52-bit integer, which a double represents
 * exactly. So positions that are close to each other usually have close scores, and a square of the grid is a
 * range of scores.
 */

export const LONGITUDE_MAX = 180
/** The latitude at which a Mercator map becomes a square. */
export const LATITUDE_MAX = 85.05112878
/** Number of bits per coordinate. */
export const STEPS = 26

const HALF_BITS = 26
const HALF = 2 ** HALF_BITS
const QUARTER_BITS = 13
const QUARTER_MASK = (1 << QUARTER_BITS) - 1

/** Inserts a zero after each of up to 16 bits. */
function spread(n: number): number {
  n = (n | (n << 8)) & 0x00ff00ff
  n = (n | (n << 4)) & 0x0f0f0f0f
  n = (n | (n << 2)) & 0x33333333
  return (n | (n << 1)) & 0x55555555
}

/** The inverse: every other bit. */
function gather(n: number): number {
  n &= 0x55555555
  n = (n | (n >>> 1)) & 0x33333333
  n = (n | (n >>> 2)) & 0x0f0f0f0f
  n = (n | (n >>> 4)) & 0x00ff00ff
  return (n | (n >>> 8)) & 0xffff
}

/**
 * The cell of a coordinate, when `[-max, max]` is divided into `cells`; `max` itself is one beyond the last.
 */
export function cellOf(coordinate: number, max: number, cells: number): number {
  return Math.floor(((coordinate + max) / (2 * max)) * cells)
}

/** Interleaves the bits of two cells of up to 26 bits each (27 when a coordinate is its maximum). */
export function interleave(latitudeCell: number, longitudeCell: number): number {
  const low = spread(latitudeCell & QUARTER_MASK) | (spread(longitudeCell & QUARTER_MASK) << 1)
  const high = spread(latitudeCell >>> QUARTER_BITS) | (spread(longitudeCell >>> QUARTER_BITS) << 1)
  return high * HALF + low
}

/** The score of a position. */
export function scoreOf(longitude: number, latitude: number): number {
  return interleave(cellOf(latitude, LATITUDE_MAX, HALF), cellOf(longitude, LONGITUDE_MAX, HALF))
}

/** The position for a score: the centre of its cell. Any score has one. */
export class Position {
  longitude: number
  latitude: number

  constructor() {
    this.longitude = 0
    this.latitude = 0
  }

  decode(score: number): void {
    if (!(score >= 0 && score < 2 ** 56)) return this.decodeAny(score)
    const high = (score / HALF) | 0
    const low = (score - high * HALF) | 0
    this.setCells(
      gather(low) | (gather(high) << QUARTER_BITS),
      gather(low >>> 1) | (gather(high >>> 1) << QUARTER_BITS),
    )
  }

  private setCells(latitudeCell: number, longitudeCell: number): void {
    this.latitude = middleOf(latitudeCell, LATITUDE_MAX)
    this.longitude = middleOf(longitudeCell, LONGITUDE_MAX)
  }

  /** Decodes a score that GEOADD would not produce, converted to 64 bits as Redis's processor does. */
  private decodeAny(score: number): void {
    const bits = toUint64(score)
    let latitudeCell = 0
    let longitudeCell = 0
    for (let i = 0n; i < 32n; i++) {
      if (((bits >> (2n * i)) & 1n) !== 0n) latitudeCell += 2 ** Number(i)
      if (((bits >> (2n * i + 1n)) & 1n) !== 0n) longitudeCell += 2 ** Number(i)
    }
    this.setCells(latitudeCell, longitudeCell)
  }
}

function toUint64(score: number): bigint {
  if (score >= 2 ** 64) return 0n
  return score >= -(2 ** 63) ? BigInt.asUintN(64, BigInt(Math.trunc(score))) : 1n << 63n
}

function middleOf(cell: number, max: number): number {
  const least = -max + (cell / HALF) * 2 * max
  const most = -max + ((cell + 1) / HALF) * 2 * max
  return Math.max(-max, Math.min(max, (least + most) / 2))
}

const ALPHABET = '0123456789bcdefghjkmnpqrstuvwxyz'
export const GEOHASH_BYTES = 11

/** Writes the standard geohash of a position, for latitudes up to 90 degrees: ten characters and a zero. */
export function writeGeohash(target: Uint8Array, { longitude, latitude }: Position): void {
  let bits = interleave(cellOf(latitude, 90, HALF), cellOf(longitude, LONGITUDE_MAX, HALF)) / 4
  target[GEOHASH_BYTES - 1] = ALPHABET.charCodeAt(0)
  for (let i = GEOHASH_BYTES - 2; i >= 0; i--, bits /= 32) target[i] = ALPHABET.charCodeAt(bits & 31)
}
