/**
 * The keys that are rewritten while a query pauses, before it has found them. Such a document may move from a
 * row that the query has yet to read to one that it has passed, or come back under another number. So the
 * query judges these keys again when it has read its candidates.
 */
import type { Budget } from '../aggregate/budget.ts'
import { SearchError } from '../error.ts'
import type { Index } from '../index/index.ts'
import { Entry } from '../storage/entry.ts'
import { IdSet } from '../storage/id-set.ts'

/** On the heap, beside the name. */
const KEY_BYTES = 64

export class Rewrites {
  /** The index's clock when the query began. */
  readonly since: number
  private readonly keys: Set<string>
  private readonly found: IdSet
  private readonly entry: Entry
  private readonly index: Index
  private readonly budget: Budget
  private held = 0
  /** The budget was exceeded during another client's write. */
  private failure: SearchError | null = null

  constructor(index: Index, budget: Budget) {
    const { clock, documents } = index.store
    this.index = index
    this.budget = budget
    this.since = clock
    this.keys = new Set(index.backlog.keys())
    this.found = new IdSet(documents.blocks.count)
    this.entry = new Entry(documents)
    index.watchers.add(this.hear)
  }

  /** A document that is newer than the query has replaced one that was judged or noted, or none at all. */
  private readonly hear = (key: string, id: number): void => {
    if (this.found.has(id) || this.keys.has(key) || this.entry.open(id).serial > this.since) return
    this.keys.add(key)
    this.held += KEY_BYTES + key.length
    try {
      this.budget.take(KEY_BYTES + key.length)
    } catch (error) {
      if (!(error instanceof SearchError)) throw error
      this.failure = error
      this.index.watchers.delete(this.hear)
    }
  }

  noteFound(entry: Entry): void {
    this.found.add(entry.id)
    if (this.keys.size > 0) this.keys.delete(entry.key)
  }

  /**
   * Stops listening, and returns the keys. Any other document that was not found has failed to match at
   * some time during the query.
   * @throws SearchError
   */
  end(): ReadonlySet<string> {
    this.index.watchers.delete(this.hear)
    if (this.failure !== null) throw this.failure
    return this.keys
  }

  [Symbol.dispose](): void {
    this.index.watchers.delete(this.hear)
    this.budget.take(-this.held)
  }
}
