/** The store at a location, with its objects in their envelopes, and with retries. */
import { setMaxListeners } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Verb } from '../../backup/store.ts'
import { DirectoryStore } from './directory-store.ts'
import { release, unwrap, wrap } from './envelope.ts'
import { type ObjectStore, type StoreOptions, TransientError } from './object-store.ts'
import { S3Store } from './s3/s3-store.ts'

const PAUSE_MS_MIN = 100
const PAUSE_MS_MAX = 1000

export interface Failure {
  readonly verb: Verb
  readonly error: TransientError
  /** Since the first failure of this request. */
  readonly failingMs: number
  /** Whether any request has succeeded. */
  readonly hasWorked: boolean
}

/**
 * Its disposal ends all requests.
 * @param keys the first encrypts, and any decrypts
 */
export function openStore(
  options: StoreOptions,
  keys: readonly string[],
  shouldRetry: (failure: Failure) => boolean = () => false,
): ObjectStore & Disposable {
  const { location } = options
  const closing = new AbortController()
  const { signal } = closing
  setMaxListeners(0, signal)
  const plain = location.startsWith('s3://') ? new S3Store(options, signal) : new DirectoryStore(location)
  let hasWorked = false

  async function retrying<T>(verb: Verb, request: () => Promise<T>): Promise<T> {
    let failedAt: number | undefined
    for (let pauseMs = PAUSE_MS_MIN; ; pauseMs = Math.min(2 * pauseMs, PAUSE_MS_MAX)) {
      try {
        const result = await request()
        hasWorked = true
        return result
      } catch (error) {
        if (!(error instanceof TransientError) || signal.aborted) throw error
        failedAt ??= performance.now()
        if (!shouldRetry({ verb, error, failingMs: performance.now() - failedAt, hasWorked })) throw error
      }
      await sleep(pauseMs, null, { signal })
    }
  }

  return {
    async put(name, bytes) {
      const wrapped = wrap(name, bytes, keys[0])
      await retrying('put', () => plain.put(name, wrapped))
      // A socket may still be sending it, for an attempt that was given up.
      if (plain instanceof DirectoryStore) release(wrapped)
    },
    get: async name =>
      unwrap(location.replace(/\/$/, ''), name, await retrying('get', () => plain.get(name)), keys),
    list: folder => retrying('list', () => plain.list(folder)),
    remove: name => retrying('remove', () => plain.remove(name)),
    [Symbol.dispose]: () => closing.abort(),
  }
}
