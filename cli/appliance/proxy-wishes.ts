/* The lines of `--set` that `up` and `init` give to the proxy of a cluster. */
import { createStore } from '../../proxy/config/directives.ts'
import { ConfigError } from '../../shared/config/error.ts'
import type { ConfigStore } from '../../shared/config/store.ts'
import { sentence } from '../core/errors/failure.ts'
import { Mistake } from '../core/errors/mistake.ts'
import type { Line } from '../core/local/access.ts'
import { isOfShardProxy } from '../core/local/shard-proxy.ts'

export function isProxyWish([name = '']: Line): boolean {
  return isOfShardProxy(name)
}

/** These are for servers, sentinels and the proxy. */
export function isForAll([name]: Line): boolean {
  return name === 'log-format' || name === 'loglevel' || name === 'encrypt-links'
}

/**
 * The directives of a proxy before shards that has these lines.
 * @throws ConfigError
 */
export function storeWith(lines: readonly Line[]): ConfigStore {
  const store = createStore()
  const place = { file: '', line: 0, text: '' }
  store.load([['shards', 'localhost'], ...lines].map(line => ({ argv: [...line], place })))
  return store
}

/** @throws Mistake unless there is such a proxy, and it would take the lines that are meant for it */
export function checkProxyWishes(lines: readonly Line[], hasShardProxy: boolean): void {
  for (const line of lines.filter(isProxyWish)) {
    if (!hasShardProxy)
      throw new Mistake(`Cannot set ${line[0]}: it is for the proxy of a cluster, and there is none.`)
    try {
      storeWith([line])
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error
      throw new Mistake(sentence(`Cannot set ${line[0]}: ${error.reason}`))
    }
  }
}
