/** How many bytes clients write to the source. A notification has only a name, so INFO tells the rest. */

import type { Info } from '../../core/connect/info.ts'
import type { Changes } from './changes.ts'
import type { Side } from './side.ts'

/** So much of each request may be that of a read. */
const REQUEST_BYTES = 100

const sumOf = (infos: readonly Info[], name: 'offset' | 'commandsRun' | 'bytesReceived'): number =>
  infos.reduce((sum, info) => sum + info[name], 0)

export class WriteMeter {
  private readonly source: Side
  private readonly changes: Changes
  private hasLog: boolean | undefined
  private last = { heard: Number.NaN, total: Number.NaN }
  private unheard = 0
  private taken: number

  constructor(source: Side, changes: Changes) {
    this.source = source
    this.changes = changes
    this.taken = changes.writtenBytes
  }

  /** The bytes since the last call. */
  take(): number {
    const { taken } = this
    this.taken = this.changes.writtenBytes + this.unheard
    return this.taken - taken
  }

  async measure(): Promise<void> {
    const { changes, last } = this
    if (changes.areComplete || changes.writtenBytes === last.heard) return
    this.last = { total: await this.total(), heard: changes.writtenBytes }
    this.unheard += Math.max(0, this.last.total - last.total - (this.last.heard - last.heard)) || 0
  }

  /** Exact if the source keeps a log for replicas; NaN if it does not tell. */
  private async total(): Promise<number> {
    const { source } = this
    const logs = this.hasLog === false ? [] : await source.infos('replication')
    this.hasLog ??= logs.every(info => info.hasBacklog)
    if (this.hasLog) return sumOf(logs, 'offset')
    const { sentBytes, commands } = source.traffic
    const stats = await source.infos('stats')
    const requests = Math.max(0, sumOf(stats, 'commandsRun') - commands)
    return sumOf(stats, 'bytesReceived') - sentBytes - REQUEST_BYTES * requests
  }
}
