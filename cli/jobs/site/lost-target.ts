/** What a replay of lost writes asks the primary that gets them. */

import { readInfo } from '../../core/connect/info.ts'
import { errorIn, listIn, pairsIn, type Value } from '../../core/connect/values.ts'
import { sentence } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import type { Request, Write } from './lost-file.ts'
import type { Key } from './lost-groups.ts'

export interface Connection {
  readonly where: string
  exchange(requests: readonly Request[]): Promise<Value[]>
}

const ASKED_KEYS = 1000

/** From database 0, and back to it. */
export function inDatabases(all: readonly Pick<Write, 'db' | 'request'>[]): Request[] {
  const selected = all.flatMap(({ db, request }, at): Request[] =>
    db === (all[at - 1]?.db ?? '0') ? [request] : [['SELECT', db], request],
  )
  return [...selected, ['SELECT', '0']]
}

export class LostTarget {
  /** Why it cannot tell which keys have changed, as a sentence; then all count as changed. */
  doubt: string | null = null
  /** A deployment that has never been a site has had no promotion, so all its keys count as changed. */
  isSite = true
  private readonly connection: Connection
  /** The epoch of the promotion, and the offset at which the logs have parted. */
  private readonly loss: string[]

  constructor(connection: Connection, title: string) {
    this.connection = connection
    this.loss = title.split('-').slice(2, 4)
  }

  /** @throws Mistake for any error */
  async ask(requests: readonly Request[]): Promise<Value[]> {
    const replies = await this.connection.exchange(requests)
    const at = replies.findIndex(reply => errorIn(reply) !== null)
    if (at < 0) return replies
    throw new Mistake(
      sentence(`${this.connection.where} refused ${requests[at]![0]}: ${errorIn(replies[at])}`),
    )
  }

  /** Also tries what must not fail later: a write would then go outside its transaction, or its database. */
  async open(databases: Iterable<string>): Promise<void> {
    await this.ask([['MULTI'], ['DISCARD'], ...[...databases, '0'].map((db): Request => ['SELECT', db])])
    const [info, reply] = await this.connection.exchange([
      ['INFO', 'replication'],
      ['SITE', 'CHANGED', ...this.loss],
    ])
    const error = errorIn(reply)
    if (error === null) return
    this.isSite = typeof info !== 'string' || readInfo(info).site !== null
    const why = /^ERR unknown/i.test(error) ? 'it is Redis or Valkey' : error.replace(/^ERR /, '')
    if (this.isSite)
      this.doubt = sentence(`${this.connection.where} cannot tell which keys have changed: ${why}`)
  }

  /**
   * A key that the lost writes only delete, and that is gone here too, does not count.
   * @param watches a later change of any of them fails the next transaction
   */
  async changedAmong(keys: readonly Key[], watches = false): Promise<Set<Key>> {
    const changed = new Set<Key>()
    for (const [db, all] of Map.groupBy(keys, key => key.db)) {
      for (let from = 0; from < all.length; from += ASKED_KEYS) {
        const some = all.slice(from, from + ASKED_KEYS)
        const names = some.map(({ name }) => name)
        const [, , ...replies] = await this.ask([
          ['SELECT', db],
          watches ? ['WATCH', ...names] : ['PING'],
          ...names.map((name): Request => ['EXISTS', name]),
          this.isSite && this.doubt === null ? ['SITE', 'CHANGED', ...this.loss, ...names] : ['PING'],
          ['SELECT', '0'],
        ])
        const told = listIn(replies.at(-2))
        for (const [at, key] of some.entries())
          if (told[at] !== '0' && (replies[at] === '1' || (this.isSite && key.only !== 'DEL')))
            changed.add(key)
      }
    }
    return changed
  }

  /** Whether the server's record of changes has that key of database 0. False without such a record. */
  async recalls(name: string): Promise<boolean> {
    return this.doubt === null && (await this.changedAmong([{ db: '0', name, only: null }])).size > 0
  }

  /** Of a stream; undefined for another key. */
  async lastIdOf({ db, name }: Key): Promise<string | undefined> {
    const replies = await this.connection.exchange(inDatabases([{ db, request: ['XINFO', 'STREAM', name] }]))
    return pairsIn(replies.at(-2))['last-generated-id'] as string | undefined
  }
}
