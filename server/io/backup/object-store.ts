/** A store of backups, for code that may await: the archiver's thread and the tools. */
import type { Listed } from '../../backup/store.ts'

/** See `StoreResults`. Each call may fail with a StoreError. */
export interface ObjectStore {
  put(name: string, bytes: Uint8Array): Promise<void>
  get(name: string): Promise<Uint8Array>
  list(folder: string): Promise<Listed[]>
  remove(name: string): Promise<void>
}

/** '' is a value that is not set. */
export interface StoreOptions {
  /** A directory, or `s3://bucket/prefix`. */
  readonly location: string
  readonly endpoint: string
  readonly region: string
  readonly credentialsFile: string
  readonly keyFile: string
}
