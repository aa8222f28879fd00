/** The proxy's own logins: those of a sentinel beside it, else from its directives or the environment. */
import { fromUtf8 } from '../../shared/config/split-args.ts'
import type { ConfigStore } from '../../shared/config/store.ts'
import type { Logins } from '../core/ports.ts'
import { loginsOfSentinel } from './sentinel-logins.ts'

const FRESH_MS = 1000

/** @throws if the file of `logins-from` cannot be read now; later, the last logins stay */
export function watchLogins(store: ConfigStore): () => Logins {
  const path = store.text('logins-from')
  let logins: Logins = path === '' ? givenLogins(store) : loginsOfSentinel(path, store.text('primary-name'))
  let readAt = performance.now()
  return () => {
    if (path === '' || performance.now() - readAt < FRESH_MS) return logins
    readAt = performance.now()
    try {
      logins = loginsOfSentinel(path, store.text('primary-name'))
    } catch {}
    return logins
  }
}

function givenLogins(store: ConfigStore): Logins {
  const given = (name: string, variable: string): string =>
    store.text(name) || fromUtf8(process.env[variable] ?? '')
  const password = given('masterauth', 'HOLDFAST_PASSWORD')
  return {
    server: [given('masteruser', 'HOLDFAST_USER'), password],
    sentinel: [
      given('sentinel-user', 'HOLDFAST_SENTINEL_USER'),
      given('sentinel-pass', 'HOLDFAST_SENTINEL_PASSWORD') || password,
    ],
  }
}
