/** Deletes the data of a primary, also where FLUSHALL and FLUSHDB are renamed away or forbidden. */

import { indexNamesIn } from '../../core/connect/info.ts'
import type { Session } from '../../core/connect/session.ts'
import { errorIn, listIn, Pipeline, type Value } from '../../core/connect/values.ts'
import { sentence } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import type { Scope } from '../../core/files/key-filter.ts'

const SCAN_KEYS = '1000'

/** The ways to delete, the fastest first. UNLINK and DEL take the keys of a SCAN. */
type Way = 'FLUSHALL' | 'FLUSHDB' | 'UNLINK' | 'DEL'

interface Refusal {
  readonly refusal: string
}

/**
 * Changes nothing. Without any way, it returns the last refusal.
 * @param key one that this server would take
 */
export async function wayToEmpty(session: Session, dbs: Scope['dbs'], key: string): Promise<Way | Refusal> {
  const refusalOf = async (...words: string[]): Promise<string | null> => {
    await session.ask('MULTI')
    const error = await session.errorOf(...words)
    await session.ask('DISCARD')
    return error === null || error.startsWith('OOM') ? null : withoutArguments(error)
  }
  if (dbs === null && (await refusalOf('FLUSHALL', 'ASYNC')) === null) return 'FLUSHALL'
  if ((await refusalOf('FLUSHDB', 'ASYNC')) === null) return 'FLUSHDB'
  // SCAN hides the keys outside a user's patterns. Only a pattern for all keys takes both of these.
  const keys = [key, `\x01{${key}}\x02`]
  const way = (await refusalOf('UNLINK', ...keys)) === null ? 'UNLINK' : 'DEL'
  const ofKeys = (await refusalOf('SCAN', '0')) ?? (await refusalOf(way, ...keys))
  if (ofKeys !== null) return { refusal: ofKeys }
  const indexes = dbs?.includes(0) === false ? [] : await indexNames(session)
  if ('refusal' in indexes) return indexes
  const refusal = indexes.length === 0 ? null : await refusalOf('FT.DROPINDEX', 'index')
  return refusal === null ? way : { refusal }
}

/** FT._LIST is in `@admin`. INFO counts the indexes too, and that of Holdfast names them. */
async function indexNames(session: Session): Promise<string[] | Refusal> {
  const [reply] = await session.exchange(new Pipeline().add(['FT._LIST']))
  const error = errorIn(reply)
  if (error === null) return listIn(reply)
  const info = await session.infoIfAllowed('everything')
  const names = indexNamesIn(info)
  return names.length < (info.indexes ?? 0) ? { refusal: withoutArguments(error) } : names
}

function withoutArguments(error: string): string {
  return error.replace(/, with args .*/s, '')
}

export async function empty(session: Session, dbs: Scope['dbs'], way: Way): Promise<void> {
  if (way === 'FLUSHALL') return session.ask('FLUSHALL', 'ASYNC')
  // Database 0 may have indexes without keys.
  const all = dbs ?? new Set([0, ...(await session.info()).databases.map(({ db }) => db)])
  for (const db of all) {
    await session.ask('SELECT', String(db))
    if (way === 'FLUSHDB') await session.ask('FLUSHDB', 'ASYNC')
    else await deleteAll(session, db, way)
  }
}

/** Like a flush of database 0, this drops the search indexes. */
async function deleteAll(session: Session, db: number, command: Way): Promise<void> {
  const send = async (requests: readonly (readonly string[])[]): Promise<Value[]> => {
    if (requests.length === 0) return []
    const replies = await session.exchange(requests.reduce((all, words) => all.add(words), new Pipeline()))
    const error = replies.map(errorIn).find(Boolean)
    if (error) throw new Mistake(sentence(`${session.where} refused ${requests[0]![0]}: ${error}`))
    return replies
  }
  const indexes = db === 0 ? await indexNames(session) : []
  if ('refusal' in indexes)
    throw new Mistake(sentence(`${session.where} refused FT._LIST: ${indexes.refusal}`))
  await send(indexes.map(name => ['FT.DROPINDEX', name]))
  let cursor = '0'
  do {
    const [next, keys] = listIn<Value>((await send([['SCAN', cursor, 'COUNT', SCAN_KEYS]]))[0])
    // In a cluster, the keys of a request must share a slot.
    await send(listIn(keys).map(key => [command, key]))
    cursor = String(next)
  } while (cursor !== '0')
}
