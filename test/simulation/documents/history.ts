/* What the clients of the documents have sent, and what they were told. */
import type { Append } from '../checkers/operation.ts'
import type { Witness } from './keepers.ts'
import type { Query, Row } from './queries.ts'
import type { Change } from './shelf.ts'

export interface Request {
  readonly host: string
  /** Virtual ms. */
  readonly sentAt: number
  readonly endedAt: number
  /** `Keeper.isPromised`, from its beginning to its end. */
  readonly isPromised: boolean
  /** Names the server's time as a primary; null if it was none throughout. */
  readonly term: string | null
}

export interface Write extends Request, Change {
  readonly tag: string
  readonly witness: Witness
  readonly outcome: Append['outcome']
}

export interface Definition extends Request {
  readonly index: string
  /** That of the definition which it makes; null for a drop. */
  readonly mark: number | null
  readonly outcome: Append['outcome']
}

/** Searches that have failed are not kept. */
export interface Search extends Request {
  readonly line: string
  readonly index: string
  readonly query: Query
  readonly total: number
  readonly rows: readonly Row[]
  /** The witnesses that all servers which may have answered had, both before and after it. */
  readonly held: ReadonlySet<string>
}

export class History {
  readonly writes: Write[] = []
  readonly definitions: Definition[] = []
  readonly searches: Search[] = []
}

export function describe({ host, sentAt, endedAt }: Request): string {
  return `at ${host} (${(sentAt / 1000).toFixed(4)} to ${(endedAt / 1000).toFixed(4)})`
}
