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
  /** The record is about to leave the database, or its collection to be overwritten by a string. */
  removing(ref: number): void
  /** The database is about to be emptied, or to get other contents. */
  replacing(): void
  /** A command that changed data has ended. Other changes, such as expiry, are not followed by this call. */
  settle(): void
}

/** Adds a listener to a database, or removes it. */
export function listen(db: { changes: KeyChanges | null }, listener: KeyChanges, isOn: boolean): void {
  const { changes } = db
  const present = changes instanceof Several ? changes.listeners : changes === null ? [] : [changes]
  const listeners = present.filter(other => other !== listener)
  if (isOn) listeners.push(listener)
  db.changes = listeners.length > 1 ? new Several(listeners) : (listeners[0] ?? null)
}

class Several implements KeyChanges {
  readonly listeners: readonly KeyChanges[]

  constructor(listeners: readonly KeyChanges[]) {
    this.listeners = listeners
  }

  changing(ref: number): void {
    for (const listener of this.listeners) listener.changing(ref)
  }

  removing(ref: number): void {
    for (const listener of this.listeners) listener.removing(ref)
  }

  replacing(): void {
    for (const listener of this.listeners) listener.replacing()
  }

  settle(): void {
    for (const listener of this.listeners) listener.settle()
  }
}
