/**
 * Where backups are kept: named objects, each written once and whole. `server/io/backup` has the directory
 * and S3, and adds compression, checksums and encryption.
 */

/** Its message names the cause, without a full stop, and never holds a secret. */
export class StoreError extends Error {
  /** The object is missing, damaged or for another key, so asking again is of no use. */
  readonly isUnreadable: boolean

  constructor(message: string, isUnreadable = false) {
    super(message)
    this.isUnreadable = isUnreadable
  }
}

/** An object or a folder, by its name within the folder that was listed. */
export interface Listed {
  readonly name: string
  readonly bytes: number
}

export interface StoreResults {
  put: null
  get: Uint8Array
  /** A folder that does not exist is empty. Its name ends in a slash, or is ''. */
  list: Listed[]
  /** A missing object is no error. */
  remove: null
}

export type Verb = keyof StoreResults

/** Calls back later, never from within the call. `bytes` is the content for `put`, which takes it over. */
export type StorePort = <V extends Verb>(
  verb: V,
  name: string,
  bytes: Uint8Array | null,
  done: (result: StoreResults[V] | StoreError) => void,
) => void
