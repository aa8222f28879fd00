/** The series of this server that have certain labels: those that are live, outside hidden slots. */
import { keySlot } from '../../../shared/bytes/key-slot.ts'
import { Args } from '../../../shared/resp/args.ts'
import type { Matcher } from '../../keyspace/label-index.ts'
import type { Sample } from '../../values/time-series/samples.ts'
import type { Series } from '../../values/time-series/series.ts'
import { latestOf, opened, type Reader } from './links.ts'

export class Matching {
  /** Sorted. */
  readonly keys: readonly string[]
  /** The same as bytes. */
  readonly names: Args
  private readonly reader: Reader

  constructor(reader: Reader, matchers: readonly Matcher[], includes: (key: string) => boolean) {
    const { db, server } = reader
    const hidden = server.inCluster && db.index === 0 ? server.keyspace.slots.hidden : null
    const found = db.typeIndexes?.labels.find(matchers) ?? []
    const all = Args.ofList(found)
    const { buf, off, len } = all
    this.keys = found.filter((key, i) => {
      if (hidden !== null && hidden.size > 0 && hidden.has(keySlot(buf, off[i]!, len[i]!))) return false
      return (db.expires.count === 0 || db.presence(all.view(i)) === 'live') && includes(key)
    })
    this.names = this.keys.length === found.length ? all : Args.ofList(this.keys)
    this.reader = reader
  }

  /** Opens the series with this index in `keys`. */
  read(index: number): Series {
    const { db, server } = this.reader
    db.read(this.names, index)
    return opened(server.keyspace.values, db)!
  }

  /** For the series that `read` has opened. */
  latest(index: number, series: Series): Sample | null {
    return latestOf(this.reader, this.keys[index]!, series)
  }
}
