/** How many bytes clients write to the source. A notification has only a name, so INFO tells the rest. */
import type { Fields } from '../tools/connect/fields.ts'
import type { Changes } from './changes.ts'
import type { Side } from './side.ts'

/** So much of each request may be that of a read. */
const REQUEST_BYTES = 100

const sumOf = (infos: readonly Fields[], name: string): number =>
  infos.reduce((sum, info) => sum + Number(info[name]), 0)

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
    this.hasLog ??= logs.every(info => info.repl_backlog_active === '1')
    if (this.hasLog) return sumOf(logs, 'master_repl_offset')
    const { sentBytes, commands } = source.traffic
    const stats = await source.infos('stats')
    const requests = Math.max(0, sumOf(stats, 'total_commands_processed') - commands)
    return sumOf(stats, 'total_net_input_bytes') - sentBytes - REQUEST_BYTES * requests
  }
}
