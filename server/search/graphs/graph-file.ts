/**
 * Recent graphs beside the append only file. Its base may lack half of the vectors, and linking one takes
 * fifty times as long as loading it. The graphs alone are small, so they can be written far more often than a
 * base. Nothing depends on this file. It is a series of pieces, each after its length in 4 bytes.
 */

import { crc32 } from '../../../shared/bytes/crc32.ts'
import { attempt } from '../../../shared/disk/attempt.ts'
import { EVIDENCE, faultOfRead } from '../../../shared/disk/checked-text.ts'
import { FileError, type Files } from '../../../shared/ports/files.ts'
import type { KeptFile, Summed } from '../../engine/damage.ts'
import type { Server } from '../../engine/server.ts'
import type { Disk, NewFile } from '../../persistence/disk.ts'
import { WRONG_SUM } from '../../persistence/files/compare-file.ts'
import type { Pieces } from '../../rdb/search/graph-field.ts'
import type { Background } from '../../scheduler/background.ts'
import type { Index } from '../code.ts'
import type { Search } from '../search.ts'
import { isDamaged } from './format.ts'

/** It is written when this share of the vectors has changed, and at least so many. */
const CHANGED_SHARE = 1 / 64
const CHANGED_MIN = 64
const PAUSE_MS = 1000
/**
 * Of the thread's time, saves take no more than this. A running one gets no less, or it would fall behind a
 * bulk load, whose turns are long.
 */
const TIME_SHARE = 1 / 10
const SLICE_MAX_US = 20_000
const RETRY_MS = 60_000
const WAITING_MAX = 1024 * 1024
const LENGTH_BYTES = 4
const PIECE_BYTES_MAX = 2 ** 30
const NOTHING: Summed = { size: 0, sum: 0 }

export class GraphFile {
  private exists = false
  /** Where it was last read or written; `dir` may change. */
  private path = ''
  private isOwed = false
  /** Of the bytes that are being read or written; and the file, unless it is being replaced. */
  private summed: Summed = NOTHING
  private kept: KeptFile | null = null
  private notBefore = 0
  private startedAt = 0
  /** On the running save; and when its last slice ended, unless it has waited for the disk since. */
  private spentUs = 0
  private slicedAtUs: number | null = null
  private writing: { readonly file: NewFile; readonly pieces: Pieces } | null = null
  /** `Store.graphChanges` at the last save. */
  private saved = new WeakMap<Index, number>()
  private readonly server: Server
  private readonly search: Search
  private readonly files: Files
  private readonly disk: Disk
  private readonly wake: () => void

  constructor(server: Server, search: Search, files: Files, disk: Disk, background: Background) {
    this.server = server
    this.search = search
    this.files = files
    this.disk = disk
    this.wake = background.add({ slice: budgetUs => this.slice(budgetUs) })
    server.damage.keepers.push(() => (this.kept === null ? [] : [this.kept]))
  }

  private get name(): string {
    return `${this.server.store.path('appenddirname')}.graphs`
  }

  /** At the start. It takes the pieces up to the first that is damaged. */
  load(): void {
    const pieces: Buffer[] = []
    if (!this.server.store.bool('appendonly')) return
    this.path = this.files.resolve(this.name)
    const result = attempt(() => {
      this.exists = this.files.existsNow(this.name)
      return this.exists ? this.read(pieces) : null
    })
    const what = result instanceof FileError ? faultOfRead(result) : result
    if (what !== null) {
      const { path } = this
      this.server.damage.found(path, what, 'The missing graphs are built from the data.')
      this.setAside(path)
    } else if (result instanceof FileError)
      this.server.logger.warning(`Cannot read the vector graphs in ${this.name}: ${result.message}`)
    else if (this.exists) this.keep()
    this.search.offerGraphs(pieces)
  }

  /** Returns what is wrong, or null. */
  private read(pieces: Buffer[]): string | null {
    const file = this.files.openNow(this.name, 'read')
    const head = Buffer.alloc(LENGTH_BYTES)
    try {
      for (let left = file.infoNow().size; left > 0;) {
        file.readNow(head)
        const length = head.readUInt32LE()
        if (length > PIECE_BYTES_MAX || (left -= LENGTH_BYTES + length) < 0) return 'it ends within a piece'
        const piece = Buffer.alloc(length)
        file.readNow(piece)
        if (isDamaged(piece)) return WRONG_SUM
        this.sum(head, piece)
        pieces.push(piece)
      }
      return null
    } finally {
      file.closeNow()
    }
  }

  private sum(head: Uint8Array, piece: Uint8Array): void {
    const { size, sum } = this.summed
    this.summed = { size: size + head.length + piece.length, sum: crc32(piece, crc32(head, sum)) }
  }

  private keep(): void {
    const { path } = this
    const kept: KeptFile = {
      ...this.summed,
      path,
      isCurrent: () => this.kept === kept,
      mend: () => this.setAside(path),
    }
    this.kept = kept
  }

  /** That is its repair, since nothing depends on it. A save follows. */
  private setAside(path: string): void {
    this.kept = null
    this.notBefore = Number.POSITIVE_INFINITY
    this.files.rename(path, path + EVIDENCE, () => {
      this.notBefore = 0
      this.isOwed = true
      this.server.damage.mended(path)
    })
  }

  /** Called at each tick. */
  cron(): void {
    const { search, server } = this
    if (this.writing !== null) return this.wake()
    if (server.loading || server.shuttingDown || server.keyspace.state.steadyNow < this.notBefore) return
    if (search.list().some(index => index.isRestoring)) return
    const indexes = search.list().filter(index => index.store.graphNodes > 0)
    if (indexes.length === 0 || !server.store.bool('appendonly')) return this.remove()
    let [nodes, changed] = [0, 0]
    for (const index of indexes) {
      nodes += index.store.graphNodes
      changed += index.store.graphChanges - (this.saved.get(index) ?? 0)
    }
    if (!this.isOwed && changed < Math.max(CHANGED_MIN, CHANGED_SHARE * nodes)) return
    this.isOwed = false
    this.kept = null
    this.summed = NOTHING
    this.path = this.files.resolve(this.name)
    for (const index of indexes) this.saved.set(index, index.store.graphChanges)
    this.notBefore = Number.POSITIVE_INFINITY
    this.startedAt = server.keyspace.state.steadyNow
    this.spentUs = 0
    this.writing = {
      file: this.disk.create(`${this.name}.tmp`, this.name, this.wake),
      pieces: search.saveGraphs(),
    }
    this.wake()
  }

  private remove(): void {
    if (!this.exists) return
    this.exists = false
    this.kept = null
    this.saved = new WeakMap()
    this.files.remove(this.name, () => {})
  }

  private slice(budgetUs: number): boolean {
    const { clock } = this.server.parts
    const start = clock.monotonicUs()
    const owedUs = Math.min(SLICE_MAX_US, TIME_SHARE * (start - (this.slicedAtUs ?? start)))
    const hasMore = this.write(start + Math.max(budgetUs, owedUs))
    const end = clock.monotonicUs()
    this.spentUs += end - start
    this.slicedAtUs = hasMore ? end : null
    return hasMore
  }

  private write(until: number): boolean {
    if (this.writing === null) return false
    const { file, pieces } = this.writing
    const { clock } = this.server.parts
    const head = Buffer.alloc(LENGTH_BYTES)
    while (file.waiting < WAITING_MAX) {
      const { done, value: piece } = pieces.next()
      if (done || file.error !== null) {
        this.writing = null
        if (file.error === null) file.commit(error => this.ended(error))
        else this.ended(file.error)
        return false
      }
      if (piece !== undefined) {
        file.write(head, head.writeUInt32LE(piece.length))
        file.write(piece, piece.length)
        this.sum(head, piece)
      }
      if (clock.monotonicUs() >= until) return true
    }
    return false
  }

  private ended(error: string | null): void {
    const { keyspace, logger } = this.server
    this.notBefore =
      error === null
        ? this.startedAt + Math.max(PAUSE_MS, this.spentUs / 1000 / TIME_SHARE)
        : keyspace.state.steadyNow + RETRY_MS
    this.exists ||= error === null
    if (error === null) return this.keep()
    this.saved = new WeakMap()
    logger.warning(`Cannot save the vector graphs in ${this.name}, so a start will take longer: ${error}`)
  }
}
