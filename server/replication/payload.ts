/**
 * Receives the payload of a full sync from a link: a line that defines its end, by length (`$<bytes>`) or by
 * forty characters after it (`$EOF:<mark>`), and then the RDB stream, which is passed to the loader.
 */
import { latin1 } from '../../shared/bytes/text.ts'
import type { ReceivedBase } from '../persistence/aof/received-base.ts'
import { RdbError } from '../rdb/rdb-error.ts'
import { shown } from './handshake.ts'
import type { SyncLoader } from './sync-loader.ts'

const MARK_LENGTH = 40

/** How the end of a payload is recognised. */
export type Framing = { mark: string } | { length: number }

/** Parses the line before a payload; null for a line that only shows that the primary is alive. */
export function readFraming(line: string): Framing | { wrong: string } | null {
  if (line === '') return null
  if (line.startsWith('$EOF:') && line.length === 5 + MARK_LENGTH) return { mark: line.slice(5) }
  const length = /^\$(\d{1,15})$/.exec(line)
  if (length !== null) return { length: Number(length[1]) }
  if (line[0] === '-') return { wrong: `MASTER aborted replication with an error: ${shown(line.slice(1))}` }
  return {
    wrong:
      `Bad protocol from MASTER, the first byte is not '$' (we received '${shown(line)}'), are you sure ` +
      'the host and port are right?',
  }
}

export class Payload {
  readonly loader: SyncLoader
  /** Gets the same bytes as the loader. */
  readonly copy: ReceivedBase | null
  /** Number of bytes announced, 0 when unknown; and received. */
  readonly total: number
  read: number
  /** Everything has arrived, and the checksum is right. */
  complete: boolean
  /** Why it cannot be loaded, or null. */
  wrong: string | null
  /** '' when the length defines the end. */
  private readonly mark: string
  private markSeen: string

  constructor(framing: Framing, loader: SyncLoader, copy: ReceivedBase | null = null) {
    this.copy = copy
    this.loader = loader
    this.mark = 'mark' in framing ? framing.mark : ''
    this.total = 'length' in framing ? framing.length : 0
    this.read = 0
    this.complete = false
    this.wrong = null
    this.markSeen = ''
  }

  /** Takes the bytes of `chunk[at, end)` that belong to the payload; returns the position after them. */
  take(chunk: Uint8Array, at: number, end: number): number {
    if (this.loader.done) return this.takeMark(chunk, at, end)
    const left = this.mark === '' ? this.total - this.read : Number.POSITIVE_INFINITY
    try {
      const taken = this.loader.push(chunk, at, Math.min(end - at, left))
      this.copy?.write(chunk.subarray(at, at + taken))
      this.read += taken
      if (this.mark === '') this.checkLength()
      return at + taken
    } catch (error) {
      if (!(error instanceof RdbError)) throw error
      this.wrong =
        `Failed trying to load the MASTER synchronization DB from socket: ${shown(error.message)}. Our own ` +
        'data stays as it was unless it had to be emptied and has no files. Trying again later.'
      return end
    }
  }

  private checkLength(): void {
    const atEnd = this.read === this.total
    if (this.loader.done !== atEnd) throw new RdbError('the payload has not the length announced', this.read)
    this.complete = atEnd
  }

  private takeMark(chunk: Uint8Array, at: number, end: number): number {
    const len = Math.min(MARK_LENGTH - this.markSeen.length, end - at)
    this.markSeen += latin1(chunk, at, len)
    if (this.mark.startsWith(this.markSeen)) this.complete = this.markSeen.length === MARK_LENGTH
    else this.wrong = 'Bad protocol from MASTER: the payload does not end as announced'
    return at + len
  }
}
