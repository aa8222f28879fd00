/**
 * Where streams ended a moment ago: a ring of the latest XADDs. An XREAD that has waited in a proxy means by
 * `$` the end at the time when its client sent it, and writers may have reached this server sooner.
 * Time series have a ring of their own for TS.READ, whose IDs are timestamps.
 */
import type { StreamId } from '../values/stream/stream-id.ts'

const NOTES = 8192
/** A note: the ID before the XADD in four words, and then these. */
const HASH = 4
const DATABASE = 5
const IS_APPLIED = 6
const WORDS = 7

/** A database that has just looked the stream up. */
interface Lookup {
  readonly index: number
  readonly hash: number
}

interface State {
  readonly now: number
  readonly setBack: number
  readonly applying: boolean
  readonly loading: boolean
}

export class StreamEnds {
  private readonly state: State
  private times = new Float64Array(0)
  private words = new Int32Array(0)
  private next = 0
  private loadedAt = 0

  constructor(state: State) {
    this.state = state
  }

  /** A file or a full sync has brought entries of unknown age. */
  loaded(): void {
    this.loadedAt = this.state.now + this.state.setBack
  }

  /** An entry is about to follow `end`. */
  note({ hash, index }: Lookup, end: StreamId): void {
    const { next, state } = this
    if (state.loading) return
    if (this.times.length === 0) {
      this.times = new Float64Array(NOTES)
      this.words = new Int32Array(NOTES * WORDS)
    }
    const { words } = this
    const w = next * WORDS
    end.store(words, w)
    words[w + HASH] = hash
    words[w + DATABASE] = index
    words[w + IS_APPLIED] = state.applying ? 1 : 0
    this.times[next] = state.now + state.setBack
    this.next = (next + 1) % NOTES
  }

  /**
   * Takes `end` back to what it was at a time of the wall clock. False if that is unknown: the ring is too
   * short, or an entry has since come from an earlier primary, which may have added it before that time.
   */
  rewind({ hash, index }: Lookup, end: StreamId, time: number): boolean {
    const { times, words } = this
    if (this.loadedAt > time + this.state.setBack) return false
    for (let back = 1; back <= NOTES; back++) {
      const at = (this.next - back + NOTES) % NOTES
      const w = at * WORDS
      if ((times[at] ?? 0) <= time + this.state.setBack) return true
      if (words[w + HASH] !== hash || words[w + DATABASE] !== index) continue
      if (words[w + IS_APPLIED] === 1) return false
      end.load(words, w)
    }
    return false
  }
}
