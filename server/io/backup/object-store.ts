/** A store of backups, for code that may await: the archiver's thread and the tools. */
import { type Listed, StoreError } from '../../backup/store.ts'

/** A failure that may pass by itself. */
export class TransientError extends StoreError {
  readonly kind: 'failed' | 'silent' | 'unreachable'

  constructor(message: string, kind: TransientError['kind'] = 'failed') {
    super(message)
    this.kind = kind
  }
}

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
  /** The values of `backup-s3-addressing` and `backup-s3-auth`. */
  readonly addressing: string
  readonly auth: string
  readonly credentialsFile: string
  readonly keyFile: string
}
