/** The store at a location, with its objects in their envelopes. */
import { DirectoryStore } from './directory-store.ts'
import { seal, unseal } from './envelope.ts'
import type { ObjectStore, StoreOptions } from './object-store.ts'
import { S3Store } from './s3-store.ts'

/** @param keys the first encrypts, and any decrypts */
export function openStore(options: StoreOptions, keys: readonly string[]): ObjectStore {
  const { location } = options
  const plain = location.startsWith('s3://') ? new S3Store(options) : new DirectoryStore(location)
  return {
    put: (name, bytes) => plain.put(name, seal(name, bytes, keys[0])),
    get: async name => unseal(location.replace(/\/$/, ''), name, await plain.get(name), keys),
    list: folder => plain.list(folder),
    remove: name => plain.remove(name),
  }
}
