/** Deletes the data of a primary, also where FLUSHALL and FLUSHDB are renamed away or forbidden. */
import { Mistake } from '../../mistake.ts'
import { linesOf } from '../connect/fields.ts'
import type { Session } from '../connect/session.ts'
import { errorIn, listIn, Pipeline, type Value } from '../connect/values.ts'
import { sentence } from '../failure.ts'
import type { Scope } from './key-filter.ts'

const SCAN_KEYS = '1000'

/** The ways to delete, the fastest first. UNLINK and DEL take the keys of a SCAN. */
type Way = 'FLUSHALL' | 'FLUSHDB' | 'UNLINK' | 'DEL'

/**
 * Changes nothing. Without any way, it returns the last refusal.
 * @param key one that this server would take
 */
export async function wayToEmpty(
  session: Session,
  dbs: Scope['dbs'],
  key: string,
): Promise<Way | { readonly refusal: string }> {
  const refusalOf = async (...words: string[]): Promise<string | null> => {
    await session.ask('MULTI')
    const error = await session.errorOf(...words)
    await session.ask('DISCARD')
    return error === null || error.startsWith('OOM') ? null : error.replace(/, with args .*/s, '')
  }
  if (dbs === null && (await refusalOf('FLUSHALL', 'ASYNC')) === null) return 'FLUSHALL'
  if ((await refusalOf('FLUSHDB', 'ASYNC')) === null) return 'FLUSHDB'
  const ofScan = await refusalOf('SCAN', '0')
  if (ofScan === null && (await refusalOf('UNLINK', key)) === null) return 'UNLINK'
  const refusal = ofScan ?? (await refusalOf('DEL', key))
  return refusal === null ? 'DEL' : { refusal }
}

export async function empty(session: Session, dbs: Scope['dbs'], way: Way): Promise<void> {
  if (way === 'FLUSHALL') return session.ask('FLUSHALL', 'ASYNC')
  // Database 0 may have indexes without keys.
  const all = dbs ?? new Set([0, ...linesOf(await session.info(), /^db(\d+)$/).map(([db]) => Number(db))])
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
  const [indexes] = db === 0 ? await session.exchange(new Pipeline().add(['FT._LIST'])) : []
  await send(listIn(indexes).map(name => ['FT.DROPINDEX', name]))
  let cursor = '0'
  do {
    const [next, keys] = listIn<Value>((await send([['SCAN', cursor, 'COUNT', SCAN_KEYS]]))[0])
    // In a cluster, the keys of a request must share a slot.
    await send(listIn(keys).map(key => [command, key]))
    cursor = String(next)
  } while (cursor !== '0')
}
