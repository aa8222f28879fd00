/** Makes keys of the target what they are at the source now. Doing so twice does no harm. */
import { randomUUID } from 'node:crypto'
import {
  CHUNK_BYTES,
  chunkListOf,
  WHOLE_PAYLOAD_MAX,
} from '../../../server/persistence/commands/chunk-commands.ts'
import { TYPE_MODULE_2, typeName } from '../../../server/rdb/rdb-format.ts'
import { slotOfName } from '../../../shared/bytes/key-slot.ts'
import { errorIn, listIn, TOO_LARGE } from '../../core/connect/values.ts'
import { Builder } from './builder.ts'
import { KeyTask } from './key-task.ts'
import { runReaders } from './readers/run.ts'
import { Batch } from './side.ts'
import { type Means, NEVER, readWhole, type Whole } from './whole.ts'

const NO_KEY = 'ERR no such key'

/** A peer accepts these from another release, and may crash when it reads them (docs/internals/rdb.md). */
function mayHaveEdges({ form, data }: Whole): boolean {
  return form === 'payload' && /^(list|stream)/.test(typeName(data.charCodeAt(0)))
}

export class Copy extends KeyTask {
  /** Returns the keys that are still to be copied, such as those in a format that the target refuses. */
  async store(values: readonly Whole[]): Promise<string[]> {
    const { route } = this
    const batch = new Batch(route.target, this.db)
    const rest: string[] = []
    const pairs = ['MSET']
    const isPeer = !route.destinations[0]!.before.isOurs
    for (const value of values) {
      const { key, form, data, expiry } = value
      if (form === 'unread' || (isPeer && mayHaveEdges(value))) rest.push(key)
      else if (form === 'large') this.large.push(key)
      else if (form === 'absent') batch.add(key, ['UNLINK', key])
      else if (form === 'payload') this.addPayload(batch, value)
      else if (expiry !== NEVER) batch.add(key, ['SET', key, data, 'PXAT', expiry])
      else if (route.target.isCluster) batch.add(key, ['SET', key, data])
      else pairs.push(key, data)
    }
    if (pairs.length > 1) batch.add(pairs[1]!, pairs)
    const left = [...rest, ...(await route.write(batch)).keys()]
    await this.copyBlessings(values.map(({ key }) => key))
    return left
  }

  protected async whole(keys: readonly string[], means: Means): Promise<string[]> {
    return this.store(await readWhole(this.route.source, this.db, keys, means))
  }

  protected async inPieces(keys: readonly string[], isLarge: boolean): Promise<void> {
    const { route, db, faults } = this
    let batch = new Batch(route.target, db)
    const refused = new Map<string, string>()
    const afterStep = async (): Promise<void> => {
      const full = batch
      batch = new Batch(route.target, db)
      for (const [key, error] of await route.write(full)) refused.getOrInsert(key, error)
    }
    const builders = keys.map(key => new Builder(key, words => batch.add(key, words)))
    await runReaders(route, route.source, db, builders, isLarge, afterStep)
    for (const { key, failure } of builders) {
      if (failure === TOO_LARGE.error) this.large.push(key)
      else if (failure !== null) faults.set(key, `not copied: ${failure}`)
    }
    for (const [key, error] of refused) {
      faults.set(key, `refused by the target: ${error}`)
      // The other commands may have built a part of it.
      batch.add(key, ['UNLINK', key])
    }
    await afterStep()
    await this.copyBlessings(keys)
  }

  /** No value includes the mark of BLESS. A key that either side lacks by now is passed over. */
  private async copyBlessings(keys: readonly string[]): Promise<void> {
    const { route, db, faults } = this
    const { source, target } = route
    if (!source.can.bless) return
    const [atSource, atTarget] = await Promise.all([source.hasBlessedKeys(), target.hasBlessedKeys()])
    if (!atSource && !atTarget) return
    const batch = new Batch(target, db)
    for (const [at, flags] of (await source.askEach(db, ['BLESS', 'GET'], keys)).entries()) {
      const [key, error] = [keys[at]!, errorIn(flags)]
      if (error !== null && error !== NO_KEY) faults.set(key, `copied without its blessing: ${error}`)
      else if (listIn(flags).length > 0) batch.add(key, ['BLESS', 'SET', key, 'NO-EVICT'])
      else if (atTarget) batch.add(key, ['BLESS', 'CLEAR', key, 'NO-EVICT'])
    }
    for (const [key, error] of await route.write(batch))
      if (error !== NO_KEY) faults.set(key, `copied without its blessing: ${error}`)
  }

  private addPayload(batch: Batch, { key, data, expiry }: Whole): void {
    const { destinations, target } = this.route
    const isPaged = data.length > WHOLE_PAYLOAD_MAX && data.charCodeAt(0) === TYPE_MODULE_2
    if (!isPaged || !destinations[target.shardOf(batch.db, key)]!.takesChunks)
      return batch.add(key, ['RESTORE', key, expiry === NEVER ? '0' : expiry, data, 'REPLACE', 'ABSTTL'])
    const list = chunkListOf(slotOfName(key), randomUUID())
    for (let at = 0; at < data.length; at += CHUNK_BYTES)
      batch.add(key, ['RESTORE-CHUNK', list, String(at / CHUNK_BYTES), data.slice(at, at + CHUNK_BYTES)])
    batch.add(key, ['RESTORE-FINISH', list, key, 'REPLACE', ...(expiry === NEVER ? [] : ['PXAT', expiry])])
    batch.add(key, ['UNLINK', list])
  }
}
