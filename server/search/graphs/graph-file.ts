/**
 * Recent graphs beside the append only file. Its base may lack half of the vectors, and linking one takes
 * fifty times as long as loading it. The graphs alone are small, so they can be written far more often than a
 * base. Nothing depends on this file. It is a series of pieces, each after its length in 4 bytes.
 */
import { failureOf } from '../../../shared/disk/attempt.ts'
import type { Files } from '../../../shared/ports/files.ts'
import type { Server } from '../../engine/server.ts'
import type { Disk, NewFile } from '../../persistence/disk.ts'
import type { Pieces } from '../../rdb/search/graph-field.ts'
import type { Background } from '../../scheduler/background.ts'
import type { Index } from '../code.ts'
import type { Search } from '../search.ts'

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

export class GraphFile {
  private exists = false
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
  }

  private get name(): string {
    return `${this.server.store.path('appenddirname')}.graphs`
  }

  /** At the start. It takes as much as can be read. */
  load(): void {
    const pieces: Buffer[] = []
    if (!this.server.store.bool('appendonly')) return
    const failure = failureOf(() => {
      this.exists = this.files.existsNow(this.name)
      if (this.exists) this.read(pieces)
    })
    if (failure !== null)
      this.server.logger.warning(`Cannot read the vector graphs in ${this.name}: ${failure}`)
    this.search.offerGraphs(pieces)
  }

  private read(pieces: Buffer[]): void {
    const file = this.files.openNow(this.name, 'read')
    const head = Buffer.alloc(LENGTH_BYTES)
    try {
      for (let left = file.infoNow().size; file.readNow(head) === LENGTH_BYTES; ) {
        const length = head.readUInt32LE()
        if (length === 0 || length > PIECE_BYTES_MAX || (left -= LENGTH_BYTES + length) < 0) return
        const piece = Buffer.alloc(length)
        file.readNow(piece)
        pieces.push(piece)
      }
    } finally {
      file.closeNow()
    }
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
    if (changed < Math.max(CHANGED_MIN, CHANGED_SHARE * nodes)) return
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
    if (error === null) return
    this.saved = new WeakMap()
    logger.warning(`Cannot save the vector graphs in ${this.name}, so a start will take longer: ${error}`)
  }
}
