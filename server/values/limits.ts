/**
 * The sizes up to which collections keep a small encoding: directives with the same names, which may change
 * at any time. Negative list sizes are Redis's classes of bytes.
 */
export interface Limits {
  readonly listMaxListpackSize: number
  readonly listCompressDepth: number
  readonly hashMaxListpackEntries: number
  readonly hashMaxListpackValue: number
  readonly setMaxIntsetEntries: number
  readonly setMaxListpackEntries: number
  readonly setMaxListpackValue: number
  readonly zsetMaxListpackEntries: number
  readonly zsetMaxListpackValue: number
  readonly streamNodeMaxBytes: number
  readonly streamNodeMaxEntries: number
  /** What a new stream remembers of idempotent producers: for how many seconds, and how many IDs of each. */
  readonly streamIdmpDuration: number
  readonly streamIdmpMaxsize: number
  /** A slice of an array becomes dense above the first number of elements, and sparse again at the second. */
  readonly arraySparseKmax: number
  readonly arraySparseKmin: number
}

/** The largest values of these two, in the directives too. */
export const IDMP_DURATION_MAX = 86_400
export const IDMP_MAXSIZE_MAX = 10_000

/** Redis's defaults. */
export const defaultLimits: Limits = {
  listMaxListpackSize: -2,
  listCompressDepth: 0,
  hashMaxListpackEntries: 512,
  hashMaxListpackValue: 64,
  setMaxIntsetEntries: 512,
  setMaxListpackEntries: 128,
  setMaxListpackValue: 64,
  zsetMaxListpackEntries: 128,
  zsetMaxListpackValue: 64,
  streamNodeMaxBytes: 4096,
  streamNodeMaxEntries: 100,
  streamIdmpDuration: 100,
  streamIdmpMaxsize: 100,
  arraySparseKmax: 10,
  arraySparseKmin: 5,
}
