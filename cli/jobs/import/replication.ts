/** Copies the keys of a snapshot that the source sends as to a replica. */
import { ByteSlice } from '../../../server/rdb/read/rdb-cursor.ts'
import { latin1 } from '../../../shared/bytes/text.ts'
import type { Session } from '../../core/connect/session.ts'
import { attempt } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { temporaryFile } from '../../core/files/input-file.ts'
import { damageText, type OpenFile, readRdb, type Visited } from '../../core/files/rdb-file.ts'
import { announce, receiveSnapshot } from '../../core/files/snapshot.ts'
import { sleep } from '../../core/io/ports.ts'
import { warn } from '../../core/output/output.ts'
import { withProgress } from '../../core/output/progress.ts'
import { isPaged } from '../restore/destination.ts'
import { indexesIn, type StoredIndex } from '../restore/indexes.ts'
import { Copy } from './copy.ts'
import { BATCH_KEYS, GROUP_BYTES } from './portions.ts'
import type { Route } from './route.ts'
import type { Whole } from './whole.ts'

/** The snapshot cannot be had or read; the keys may be. */
export class NoSnapshot extends Mistake {}

const WATCH_MS = { snapshot: 500, log: 250 }

/**
 * A primary that shuts down holds its writers until each replica has confirmed the whole log. The tool
 * confirms nothing, so it hangs up. The primary asks for offsets then, but also for WAIT; INFO tells which.
 */
export class ShutdownWatch {
  /** Such a question would wait behind the snapshot. */
  isReceiving = true
  private isSuspected = false

  /** It ends with the link. @param asker another connection to the same server */
  constructor(link: Session, asker: Session) {
    void attempt(this.watch(link, asker)).then(() => link.close())
  }

  suspect(): void {
    this.isSuspected = true
  }

  private async watch(link: Session, asker: Session): Promise<void> {
    while (link.isOpen) {
      await sleep(this.isReceiving ? WATCH_MS.snapshot : WATCH_MS.log)
      if (!this.isReceiving && !this.isSuspected) continue
      this.isSuspected = false
      if ((await asker.infoIfAllowed('server')).isShuttingDown) return
    }
  }
}

/** To a file, so that a slow target does not prolong the source's save. */
export async function download({ flags, origin }: Route, session: Session): Promise<OpenFile> {
  return temporaryFile(`The snapshot of ${session.where}`, async sink => {
    session.letIdle()
    await announce(session, flags.follow === true)
    session.send(['PSYNC', '?', '-1'])
    await receiveSnapshot(session, flags.quiet === true, bytes => {
      sink(bytes, bytes.length)
      return origin.bandwidth.spend(bytes.length)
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
