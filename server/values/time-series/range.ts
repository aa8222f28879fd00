/** Runs a query on one series. */
import { Buckets } from './buckets.ts'
import { passes, type Query } from './query.ts'
import { Reader } from './reader.ts'
import type { Rows } from './rows.ts'
import { type Sample, Samples } from './samples.ts'
import type { Series } from './series.ts'

const reader = new Reader()
const one = new Samples()

/** Adds the result to `rows`. `latest` is the open bucket of the series' source, if that is wanted. */
export function readRange(series: Series, query: Query, latest: Sample | null, rows: Rows): void {
  const { aggregation, isReversed, times } = query
  const from = times === null ? query.from : Math.max(query.from, Math.min(...times))
  const to = times === null ? query.to : Math.min(query.to, Math.max(...times))
  if (query.from > query.to) return
  const buckets = aggregation === null ? null : new Buckets(series, query, aggregation, rows)
  const end = rows.length + 2 * query.count
  const take = (samples: Samples): boolean => {
    if (times !== null || query.values !== null) filter(samples, query)
    return buckets === null ? copy(samples, rows, end) : buckets.add(samples)
  }
  const hasLatest = latest !== null && latest.time >= from && latest.time <= to && series.isNext(latest.time)
  let wantsMore = !(hasLatest && isReversed) || take(one.only(latest.time, latest.value))
  reader.open(series, from, to, isReversed)
  while (wantsMore && reader.next()) wantsMore = take(reader.samples)
  if (wantsMore && hasLatest && !isReversed) wantsMore = take(one.only(latest.time, latest.value))
  if (wantsMore) buckets?.finish()
}

function filter(samples: Samples, query: Query): void {
  const { times, values, count } = samples
  let kept = 0
  for (let i = 0; i < count; i++) {
    const value = values[i]!
    if (!passes(query, times[i]!, value)) continue
    times[kept] = times[i]!
    values[kept++] = value
  }
  samples.count = kept
}

/** Adds samples as rows, until `rows.length` is `end`; false then. */
function copy({ times, values, count }: Samples, rows: Rows, end: number): boolean {
  const taken = Math.min(count, (end - rows.length) / 2) | 0
  const at = rows.extend(2 * taken)
  const { numbers } = rows
  for (let i = 0; i < taken; i++) {
    numbers[at + 2 * i] = times[i]!
    numbers[at + 2 * i + 1] = values[i]!
  }
  return rows.length < end
}
