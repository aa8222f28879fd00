/**
 * Loads the data set when the server starts, while clients get LOADING errors: other threads read the file
 * one piece ahead, and it is processed for a few milliseconds at a time. If a file cannot be loaded the
 * process ends, as in Redis: starting empty and saving that would destroy the file.
 */
import { lstatSync, statSync } from 'node:fs'
import { type FileHandle, open } from 'node:fs/promises'
import { setImmediate as nextRound, setTimeout as sleep } from 'node:timers/promises'
import { Crc64 } from '../../shared/bytes/crc64.ts'
import type { ConfigStore } from '../../shared/config/store.ts'
import { systemReason } from '../../shared/io/config-files.ts'
import type { Server } from '../engine/server.ts'
import { isInvalid, reportRdb } from '../persistence/load-report.ts'
import type { Persistence } from '../persistence/persistence.ts'
import { RdbLoader } from '../persistence/rdb-loader.ts'
import type { StreamPlace } from '../persistence/rdb-start.ts'
import { perKeyUs } from '../rdb/key-delay.ts'
import { RdbError } from '../rdb/rdb-error.ts'
import { NOT_REGULAR } from './append-file.ts'
import { piecesOf, STEP } from './file-pieces.ts'
import type { Turns } from './turns.ts'

/** The longest time that other clients wait for their LOADING error, ms. */
const SLICE_MS = 4

/** Processes the bytes of a file; `done` means that it does not need the rest. */
export interface FileTaker {
  /** `sum`: the CRC64 of the file up to the end of these bytes, if known. */
  push(bytes: Uint8Array, off: number, len: number, sum?: Crc64): void
  readonly done: boolean
  /** Number of keys or commands loaded so far. */
  readonly taken: number
}

/** Size of the pieces when `key-load-delay` is set, so that the delay is spread evenly. */
const DELAYED_STEP = 1024
/** The longest single pause for a delay, in ms, because the setting may change meanwhile. */
const DELAY_PIECE_MS = 50

/** Waits for the delay of `keys` keys; returns the remainder that is too short to wait for. */
async function payDelay(store: ConfigStore, keys: number, owedUs: number): Promise<number> {
  let owed = owedUs + keys * perKeyUs(store.number('key-load-delay'))
  while (owed >= 1000 && store.number('key-load-delay') !== 0) {
    const before = performance.now()
    await sleep(Math.min(DELAY_PIECE_MS, owed / 1000))
    owed -= (performance.now() - before) * 1000
  }
  return store.number('key-load-delay') === 0 ? 0 : owed
}

/** Passes a file of `size` bytes to `taker` in slices, each in a turn. */
export async function feedFile(
  file: FileHandle,
  size: number,
  taker: FileTaker,
  turns: Turns,
  store: ConfigStore,
  tell: (bytes: number) => void,
): Promise<void> {
  const pieces = piecesOf(file, size)
  const sum = new Crc64()
  let owedUs = 0
  let until = performance.now() + SLICE_MS
  try {
    for (let piece = await pieces.next(); piece !== null && !taker.done; piece = await pieces.next()) {
      const { bytes, length, sums } = piece
      for (let from = 0, to = 0; from < length && !taker.done; from = to) {
        const delayed = store.number('key-load-delay') !== 0
        to = Math.min(length, from + (delayed ? DELAYED_STEP : STEP))
        const isSummed = sums !== null && (to === length || to % STEP === 0)
        const at = 2 * Math.ceil(to / STEP)
        if (isSummed) sum.set(sums[at - 2]!, sums[at - 1]!)
        turns.begin()
        const { taken } = taker
        taker.push(bytes, from, to - from, isSummed ? sum : undefined)
        tell(to - from)
        if (delayed) owedUs = await payDelay(store, taker.taken - taken, owedUs)
        if (performance.now() < until) continue
        await nextRound()
        until = performance.now() + SLICE_MS
      }
    }
  } finally {
    await pieces.end()
  }
}

/** Opens the file called `name`; null when there is none, so that node:fs/promises need not be loaded. */
async function openFile(server: Server, name: string): Promise<FileHandle | null> {
  const stats = statSync(name, { throwIfNoEntry: false })
  if (stats === undefined) {
    // For example a link to a disk that is not mounted. The next save would replace it by a file.
    if (lstatSync(name, { throwIfNoEntry: false }) === undefined) return null
    return endWith(server, `${name} is a link to a file that is not there`)
  }
  // Opening a pipe would wait until another process writes to it.
  return stats.isFile() ? open(name, 'r') : endWith(server, NOT_REGULAR)
}

function endWith({ notice }: Server, reason: string): never {
  notice.warning(`Fatal error loading the DB: ${reason}. Exiting.`)
  process.exit(1)
}

/**
 * Loads `dbfilename`, if that file exists. Returns the position of its data in the replication history, or
 * null. The server is loading until then; `settled` is called when that has ended.
 */
export async function loadData(
  persistence: Persistence,
  turns: Turns,
  settled: () => void,
): Promise<StreamPlace | null> {
  const { server } = persistence
  const name = server.store.path('dbfilename')
  let loader: RdbLoader | null = null
  try {
    const file = await openFile(server, name)
    if (file === null) return null
    const startedAt = Date.now()
    const { size } = await file.stat()
    const load = { startedAt, totalBytes: size, loadedBytes: 0 }
    persistence.load = load
    turns.begin()
    loader = RdbLoader.ofFile(server)
    await feedFile(file, size, loader, turns, server.store, bytes => {
      load.loadedBytes += bytes
    })
    loader.finish()
    await file.close()
    const unkept = loader.skipped.count > 0 ? persistence.keepSkipped(name) : null
    if (unkept !== null) endWith(server, unkept)
    persistence.loaded(loader)
    server.notice.notice(`DB loaded from disk: ${((Date.now() - startedAt) / 1000).toFixed(3)} seconds`)
    const diverged = loader.auxiliary.get('repl-diverged')
    if (diverged !== undefined) server.divergence.restore(diverged)
    return loader.place()
  } catch (error) {
    const { errno } = error as NodeJS.ErrnoException
    if (error instanceof RdbError) reportRdb(server.notice, `The RDB file ${name}`, error)
    else if (errno === undefined) throw error
    else endWith(server, systemReason(error))
    if (isInvalid(error)) endWith(server, 'Invalid argument')
    process.exit(1)
  } finally {
    persistence.load = null
    server.setLoading(false)
    settled()
  }
}
