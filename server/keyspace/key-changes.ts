/**
 * Hears of every key of one database that may change, for state that is derived from the values. Unlike
 * `KeyEvents`, it does not rely on what commands report: the database tells it wherever a snapshot would have
 * to copy a record, and of each record that enters or leaves.
 *
 * The calls come in the middle of commands. So a listener changes no key, and reads with flyweights of its
 * own.
 */
export interface KeyChanges {
  /** The record is new, or may be about to change. Its value must not be read before the command's end. */
  changing(ref: number): void
  /** The record is about to leave the database. */
  removing(ref: number): void
  /** The database is about to be emptied, or to get other contents. */
  replacing(): void
  /** A command that changed data has ended. Other changes, such as expiry, are not followed by this call. */
  settle(): void
}
