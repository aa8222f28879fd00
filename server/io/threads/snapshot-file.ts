/** A snapshot file that a worker writes. */

import { unlink } from 'node:fs'
import type { Replacement } from '../../../shared/disk/atomic-file.ts'
import type { WorkerFile } from '../../persistence/disk.ts'
import type { FileEvents } from '../../persistence/files/growing-file.ts'
import type { ImageOrder } from '../../persistence/worker-image.ts'
import type { Turns } from '../../scheduler/turns.ts'
import { ImageThread } from './image-thread.ts'
import type { ToWorker } from './messages.ts'
import { workers } from './workers.ts'

export class SnapshotFile extends ImageThread implements WorkerFile {
  error: string | null
  private readonly order: ImageOrder
  private readonly events: FileEvents
  private readonly place: Replacement
  /** Messages that are held back until the worker may create the file; null afterwards. */
  private early: [ToWorker, ArrayBuffer[]][] | null
  private done: ((error: string | null) => void) | null

  /** @throws when no thread can be started */
  constructor(turns: Turns, order: ImageOrder, place: Replacement, events: FileEvents) {
    super(turns, order)
    this.order = order
    this.error = null
    this.events = events
    this.place = place
    this.early = []
    this.done = null
  }

  /** Allows the worker to create the file. */
  open(): void {
    const { order, counters } = this
    const early = this.early!
    this.early = null
    this.post({ kind: 'file', order, counters, syncs: workers.syncs.memory, ...this.place })
    for (const [message, transfer] of early) this.post(message, ...transfer)
  }

  protected override post(message: ToWorker, ...transfer: ArrayBuffer[]): void {
    if (this.early === null) super.post(message, ...transfer)
    else this.early.push([message, transfer])
  }

  commit(done: (error: string | null) => void): void {
    this.done = done
    this.finish()
  }

  protected room(): void {
    this.events.room()
  }

  protected ended(error: string | null): void {
    this.error = error
    if (this.done === null) this.events.room()
    else this.done(error)
  }

  protected gone(): void {
    // The worker has removed or renamed the file, unless it died.
    unlink(this.place.temporary, () => this.events.over())
  }
}
