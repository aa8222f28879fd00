/** Writes entries in any order of databases: a SELECTDB precedes each change of database. */
import type { EntryHead, Image } from '../../rdb/write/image.ts'
import type { KeyspaceState } from '../keyspace-state.ts'
import { CLOCK_MASK } from '../records.ts'

/** Computes the idle time or frequency that is saved with each key, depending on maxmemory-policy. */
export class Uses {
  private readonly state: KeyspaceState
  private readonly idle: boolean
  private readonly freq: boolean

  constructor(state: KeyspaceState, policy: string) {
    this.state = state
    this.idle = policy.includes('lru') || policy.includes('lrm')
    this.freq = policy.includes('lfu')
  }

  /** Writes everything of an entry except the value. */
  writeHead(image: Image, head: EntryHead): void {
    const clock = head.meta & CLOCK_MASK
    const idle = this.idle ? this.state.idleSeconds(clock) : -1
    const freq = this.freq ? this.state.lfuDecayed(clock) : -1
    image.head(head, idle, freq)
  }
}

export class EntryStream {
  readonly image: Image
  /** The database that the stream is in; -1 when unknown. */
  selected: number
  private readonly uses: Uses

  constructor(image: Image, uses: Uses) {
    this.image = image
    this.selected = -1
    this.uses = uses
  }

  select(db: number): void {
    if (db === this.selected) return
    this.selected = db
    this.image.select(db)
  }

  /** Writes everything of an entry except the value. */
  head(db: number, head: EntryHead): void {
    this.select(db)
    this.uses.writeHead(this.image, head)
  }
}
