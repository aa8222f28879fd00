/**
 * Plans, results, rows, groups and cursors live on the JavaScript heap, outside the arena. This counts them,
 * so that a query which needs too much ends with an error and the process does not.
 */
import { SearchError } from '../error.ts'

const MIB = 2 ** 20
const QUERY_BYTES_MAX = 256 * MIB
const TOTAL_BYTES_MAX = 512 * MIB
/** A query up to this size runs however much the others hold. Every cursor is larger. */
export const SMALL_BYTES: number = 64 * 1024

/** What the running queries and the open cursors of a server hold together. */
export interface HeldMemory {
  bytes: number
}

/** The share of one query. */
export class Budget {
  bytes = 0
  private readonly total: HeldMemory

  constructor(total: HeldMemory) {
    this.total = total
  }

  /** Negative to give memory back. @throws SearchError beyond a limit */
  take(bytes: number): void {
    this.bytes += bytes
    this.total.bytes += bytes
    if (bytes <= 0 || this.bytes <= SMALL_BYTES) return
    if (this.bytes > QUERY_BYTES_MAX) {
      throw new SearchError(
        `ERR The query needs more than ${QUERY_BYTES_MAX / MIB} MiB: narrow it, or load fewer fields`,
      )
    }
    if (this.total.bytes > TOTAL_BYTES_MAX)
      throw new SearchError(
        `ERR Running queries and open cursors hold more than ${TOTAL_BYTES_MAX / MIB} MiB`,
      )
  }

  /** For a row on its way through the stages, which nobody keeps yet. @throws SearchError */
  expectRoom(bytes: number): void {
    this.take(bytes)
    this.take(-bytes)
  }

  [Symbol.dispose](): void {
    this.take(-this.bytes)
  }
}
