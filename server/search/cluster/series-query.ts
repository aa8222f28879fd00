/**
 * A query of time series by their labels, across shards. Each sends the labels and rows of its series, and
 * the answering node checks the caller's rights and forms the groups. So a series that two shards have while
 * its slot moves counts once, and sums are added up in the same order as on one server.
 */
import { copyOf } from '../../../shared/bytes/text.ts'
import type { ReplyWriter } from '../../../shared/resp/reply-writer.ts'
import { Captured } from '../../scripting/captured.ts'
import { SeriesError } from '../../values/time-series/limits.ts'
import { Rows } from '../../values/time-series/rows.ts'
import type { Budget } from '../aggregate/budget.ts'
import { SearchError } from '../error.ts'
import type { Answer, Steps } from '../steps.ts'
import type { LocalSearch } from './local-search.ts'
import type { Item } from './protocol.ts'
import type { ShardQuery } from './shard-query.ts'

/** About what the heap takes for an item, and for a label, beyond their texts. */
const ITEM_BYTES = 300
const LABEL_BYTES = 48

export interface Labelled {
  readonly labels: readonly string[]
}

/** The series of a request, of this server or of all shards. */
export interface Found {
  /** Sorted. */
  readonly keys: readonly string[]
  /** The series with this index in `keys`; valid until the next call. */
  read(index: number): Labelled
  /** The same, and adds the rows that the request wants of it. */
  collect(index: number, rows: Rows): Labelled
}

/** Writes the next piece of a reply; true while more follow. */
export type Pieces = (reply: ReplyWriter) => boolean

/** What the command contributes (server/commands/time-series/label-query.ts). */
interface SeriesRequest {
  readonly needsLabels: boolean
  readonly reply: ReplyWriter
  readonly resp3: boolean
  find(includes: (key: string) => boolean): Found
  permits(key: string): boolean
  answer(found: Found, resp3: boolean): Pieces
}

const captured = new Captured()

/** The steps of a search end with no other error than its own. */
export function asSearch<Result>(work: () => Result): Result {
  try {
    return work()
  } catch (error) {
    throw error instanceof SeriesError ? new SearchError(error.message) : error
  }
}

/** An item's row has the numbers in Base64, which keeps them exact, and then the labels. */
export function seriesQuery(search: LocalSearch, request: SeriesRequest): ShardQuery {
  return {
    timeoutMs: 0,

    // Without a pause: a shard's part is of one moment, like the reply of one server.
    *find(visibility, { budget }) {
      const { keys, collect } = request.find(key => visibility.includes(key))
      const rows = new Rows()
      const itemOf = (key: string, index: number): Item => {
        // Not `clear`: the limit on empty buckets is for all series together.
        rows.length = 0
        const series = collect(index, rows)
        const labels = request.needsLabels ? series.labels : []
        const bytes = Buffer.from(rows.numbers.buffer, 0, 8 * rows.length)
        const size = ITEM_BYTES + key.length + Math.ceil((bytes.length * 4) / 3)
        budget.take(labels.reduce((sum, label) => sum + LABEL_BYTES + label.length, size))
        return [key, [bytes.toString('base64'), labels]]
      }
      return { total: 0, items: asSearch(() => keys.map(itemOf)) }
    },

    *answer(gather) {
      const run = search.aggregations.newRun()
      using _ = run.budget
      const { items } = yield* gather(run)
      if (!items.every(isSeries))
        throw new SearchError('ERR A shard has sent something else than time series')
      const { answer, permits, resp3 } = request
      const pieces = asSearch(() => answer(foundIn(items.filter(([key]) => permits(key))), resp3))
      return yield* written(pieces, request, run.budget)
    },
  }
}

/** Printing the numbers takes longer than all the rest, so others are served between the pieces. */
function* written(pieces: Pieces, { reply, resp3 }: SeriesRequest, budget: Budget): Steps<Answer> {
  const chunks: Uint8Array[] = []
  for (let hasMore = true; hasMore;) {
    const { bytes, length } = captured.take(reply, resp3, () => {
      hasMore = pieces(reply)
    })
    captured.end(0)
    if (length < 0) throw new SearchError('ERR The reply is too large')
    budget.take(length)
    chunks.push(copyOf(bytes, 0, length))
    if (hasMore) yield
  }
  return out => {
    for (const chunk of chunks) out.raw(chunk)
  }
}

type SeriesItem = readonly [key: string, row: [numbers: string, labels: string[]]]

function isSeries(item: Item): item is SeriesItem {
  const [key, [numbers, labels]] = item
  const hasLabels = Array.isArray(labels) && labels.every(label => typeof label === 'string')
  return key !== null && typeof numbers === 'string' && hasLabels
}

function foundIn(items: SeriesItem[]): Found {
  items.sort(([a], [b]) => (a < b ? -1 : 1))
  const read = (index: number): Labelled => ({ labels: items[index]![1][1] })
  return {
    keys: items.map(([key]) => key),
    read,
    collect(index, rows) {
      const [text] = items[index]![1]
      const count = Buffer.byteLength(text, 'base64') >>> 3
      const at = rows.extend(count)
      Buffer.from(rows.numbers.buffer, 8 * at, 8 * count).write(text, 'base64')
      return read(index)
    },
  }
}
