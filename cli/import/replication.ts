/** Copies the keys of a snapshot that the source sends as to a replica. */
import { ByteSlice } from '../../server/rdb/read/rdb-cursor.ts'
import { latin1 } from '../../shared/bytes/text.ts'
import { Mistake } from '../mistake.ts'
import type { Session } from '../tools/connect/session.ts'
import { temporaryFile } from '../tools/input-file.ts'
import { warn } from '../tools/output.ts'
import { withProgress } from '../tools/progress.ts'
import { damageText, type OpenFile, readRdb, type Visited } from '../tools/rdb-file.ts'
import { isPaged } from '../tools/restore/destination.ts'
import { indexesIn, type StoredIndex } from '../tools/restore/indexes.ts'
import { announce, receiveSnapshot } from '../tools/snapshot.ts'
import { Copy } from './copy.ts'
import { BATCH_KEYS } from './passes.ts'
import type { Route } from './route.ts'
import { GROUP_BYTES, type Whole } from './whole.ts'

/** The snapshot cannot be had or read; the keys may be. */
export class NoSnapshot extends Mistake {}

/** To a file, so that a slow target does not prolong the source's save. */
export async function download({ flags, bandwidth }: Route, session: Session): Promise<OpenFile> {
  return temporaryFile(`The snapshot of ${session.where}`, async sink => {
    await announce(session, flags.follow === true)
    session.send(['PSYNC', '?', '-1'])
    await receiveSnapshot(session, flags.quiet === true, bytes => {
      sink(bytes, bytes.length)
      return bandwidth.spend(bytes.length)
    })
  }).catch((error: Mistake) => {
    throw new NoSnapshot(error.message)
  })
}

/** Returns its indexes. Large values, and those that the target refuses, are read from the source. */
export async function load(route: Route, file: OpenFile, withKeys: boolean): Promise<StoredIndex[]> {
  const { destinations, rate, origin, flags } = route
  const waiting = new Map<number, Whole[]>()
  const visit = ({ db, key, value, bytes, expireAtMs }: Visited): void => {
    const whole: Whole = { key: key.text(), form: 'unread', data: '', expiry: String(BigInt(expireAtMs)) }
    waiting.getOrInsertComputed(db, () => []).push(whole)
    const isString = value instanceof ByteSlice
    // Without DUMP, the snapshot is all that has some of the further types.
    if (bytes > GROUP_BYTES && (route.dumps || isString || !isPaged(value.owner))) return
    const payload = isString ? null : destinations[0]!.payloadOf(value.values, value.owner)
    whole.form = isString ? 'string' : 'payload'
    whole.data = isString ? value.text() : latin1(payload!, 0, payload!.length)
  }
  const send = async (): Promise<void> => {
    for (const [db, values] of waiting)
      while (values.length > 0) {
        const [copy, some] = [new Copy(route, db), values.splice(0, rate.portion(4 * BATCH_KEYS))]
        await rate.spend(some.length)
        await copy.run(await copy.store(some))
      }
  }
  const selection = { db: origin.db ?? undefined, names: () => withKeys }
  const progress = { label: 'Copying', total: file.size, quiet: flags.quiet === true || !withKeys }
  const contents = await withProgress(progress, advance =>
    readRdb(file, done => send().then(() => advance(done)), visit, selection),
  )
  if (contents.damage !== null) throw new NoSnapshot(damageText(file.path, contents))
  for (const what of contents.ignored) warn(`Leaving out ${what}.`)
  return indexesIn(contents.metadata)
}
