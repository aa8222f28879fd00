/** The proxy's own logins: those of a sentinel beside it, else from its directives or the environment. */

import { readConfig } from '../../shared/config/parse.ts'
import { fromUtf8 } from '../../shared/config/split-args.ts'
import type { ConfigStore } from '../../shared/config/store.ts'
import { configFiles } from '../../shared/io/disk/config-files.ts'
import { type Logins, readSentinelFile } from '../config/sentinel-file.ts'

const FRESH_MS = 1000

/** @throws if the file of `logins-from` cannot be read now; later, the last logins stay */
export function watchLogins(store: ConfigStore): () => Logins {
  const path = store.text('logins-from')
  const read = (): Logins => {
    const lines = readConfig({ file: path, stdin: null, options: null }, configFiles)
    return readSentinelFile(lines, store.text('primary-name'), store.bool('tls-replication'))
  }
  let logins: Logins = path === '' ? givenLogins(store) : read()
  let readAt = performance.now()
  return () => {
    if (path === '' || performance.now() - readAt < FRESH_MS) return logins
    readAt = performance.now()
    try {
      logins = read()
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
