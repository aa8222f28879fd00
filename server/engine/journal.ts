/** What a server tells its journal (server/node/journal). */
import type { Client } from '../../shared/client/client.ts'
import type { Draft } from '../../shared/journal/entry.ts'
import type { KeptJournal } from '../../shared/journal/recorder.ts'

export interface ServerJournal {
  readonly kept: KeptJournal
  record(draft: Draft, by?: Client): void
  /** The body of a control record. */
  take(body: Uint8Array): void
  /** The running command deletes these keys; -1 is FLUSHALL. The backups know it by `undoMs`, unless 0. */
  flushes(db: number, keys: number, undoMs: number): void
  /** `sourceMs` is 0 for a file. */
  restores(restore: { sourceMs: number; isEnd: boolean }, undoMs: number): void
  /** This server leads after a loss of power. The text says which writes may be missing. */
  recovers(text: string): void
  /** Records what `work` does to the users and to these directives, for a client of a replica. */
  forwarded(by: unknown, directives: readonly string[], work: () => void): void
}
