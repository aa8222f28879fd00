/** The limits of time series (docs/types/time-series.md), and the error for a request that is refused. */

/** Its message is the error reply. */
export class SeriesError extends Error {}

/** Timestamps are doubles. Redis has 63 bits. */
export const TIME_MAX: number = Number.MAX_SAFE_INTEGER

export const CHUNK_BYTES_MIN = 48
export const CHUNK_BYTES_MAX = 1_048_576
/** A chunk whose samples change outgrows its size. Beyond this it is split. */
export const GROWN_CHUNK_BYTES_MAX: number = 2 * CHUNK_BYTES_MAX

/** Of all names and values of one series. */
export const LABELS_BYTES_MAX = 1_048_576

/** Timestamps and values in the result of one query: 512 MiB. */
export const RESULT_NUMBERS_MAX: number = 2 ** 26

/** Of these, in buckets without samples: no stored data bounds their number. */
export const EMPTY_NUMBERS_MAX: number = 2 ** 23

export function refusal(what: string): SeriesError {
  return new SeriesError(`ERR TSDB: ${what}`)
}
