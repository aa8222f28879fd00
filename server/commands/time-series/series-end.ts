/** Where a series ends, which `$` means in TS.READ: now, and when a proxy's client sent the request. */
import type { Database } from '../../keyspace/database.ts'
import { StreamId } from '../../values/stream/stream-id.ts'
import type { Series } from '../../values/time-series/series.ts'

const id = new StreamId()

/** The first time after all samples. */
export function endOf(series: Series): number {
  return series.samples === 0 ? 0 : series.lastTime + 1
}

/** The series that `db` has looked up last is about to get a sample. */
export function noteEnd(db: Database, series: Series): void {
  id.setNumbers(endOf(series), 0)
  db.state.seriesEnds.note(db, id)
}

/** `endOf` the series that `db` has looked up last, at a time of the wall clock; null if that is unknown. */
export function endAt(db: Database, series: Series, time: number): number | null {
  id.setNumbers(endOf(series), 0)
  return db.state.seriesEnds.rewind(db, id, time) ? id.ms : null
}
