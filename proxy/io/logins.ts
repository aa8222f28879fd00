/** The proxy's own logins: a sentinel's or node's beside it, else from its directives or the environment. */

import { statSync } from 'node:fs'
import { readConfig } from '../../shared/config/parse.ts'
import { fromUtf8, utf8 } from '../../shared/config/split-args.ts'
import type { ConfigStore } from '../../shared/config/store.ts'
import { configFiles } from '../../shared/io/disk/config-files.ts'
import { type Address, hasShards } from '../config/directives.ts'
import { type Logins, readSentinelFile } from '../config/sentinel-file.ts'

const FRESH_MS = 1000

/**
 * @param reload gives the directives as they are now. A growth to shards replaces the file of `logins-from`.
 * @throws if that file cannot be read now; later, the last logins stay
 */
export function watchLogins(store: ConfigStore, reload: () => ConfigStore): () => Logins {
  let read = readerOf(store)
  let logins = read()
  let readAt = performance.now()
  const renew = (): void => {
    try {
      logins = read()
    } catch {
      read = readerOf(reload())
      logins = read()
    }
  }
  return () => {
    if (performance.now() - readAt < FRESH_MS) return logins
    readAt = performance.now()
    try {
      renew()
    } catch {}
    return logins
  }
}

function readerOf(store: ConfigStore): () => Logins {
  const path = store.text('logins-from')
  const readFile = (file: string): Logins => {
    const lines = readConfig({ file, stdin: null, options: null }, configFiles)
    return readSentinelFile(lines, store.text('primary-name'), store.bool('tls-replication'))
  }
  const nodesIn = (file: string): readonly Address[] => {
    try {
      return readFile(file).nodes ?? []
    } catch {
      return []
    }
  }
  // They are needed only to find the cluster at the start.
  const nodes = hasShards(store) && path !== '' ? configFiles.glob(path).flatMap(nodesIn) : []
  return () => {
    // The program of a pod changes the environment during a rotation.
    if (path === '') return givenLogins(store)
    return hasShards(store) ? { ...readFile(latestOf(path)), nodes } : readFile(path)
  }
}

/** A rotation rewrites the files of all nodes, except those that have left the cluster. */
function latestOf(pattern: string): string {
  const changedMs = (file: string): number => statSync(utf8(file)).mtimeMs
  return configFiles.glob(pattern).toSorted((a, b) => changedMs(b) - changedMs(a))[0] ?? pattern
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
