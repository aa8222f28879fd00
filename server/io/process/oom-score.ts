/**
 * `oom-score-adj`: tells the kernel which process to kill first when memory runs out. The first of the three
 * values is for a primary, the second for a replica; the third is for a saving child process, which does not
 * exist here. Only Linux supports this, and lowering the score needs a privilege.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import type { ConfigStore } from '../../../shared/config/store.ts'
import { systemReason } from '../../../shared/io/disk/config-files.ts'
import type { Log } from '../../../shared/ports/log.ts'

const PLACE = '/proc/self/oom_score_adj'
const LIMIT = 1000
const FAILED = 'Failed to set current oom_score_adj. Check server logs.'

export class OomScore {
  private readonly store: ConfigStore
  private readonly log: Log
  private readonly isReplica: () => boolean
  /** The score before the first change; null while it is unchanged. */
  private base: number | null

  /** The caller must call `apply` at start, and after every change of role. */
  constructor(store: ConfigStore, log: Log, isReplica: () => boolean) {
    this.store = store
    this.log = log
    this.isReplica = isReplica
    this.base = null
    // Only a write shows whether the kernel allows a score.
    store.onPrepare(['oom-score-adj', 'oom-score-adj-values'], () => {
      return this.apply() ? { abandon: () => this.apply() } : { reason: FAILED }
    })
  }

  /** Sets the configured score for the role; false when that fails, which is logged. */
  apply(): boolean {
    const mode = this.store.text('oom-score-adj')
    if (process.platform !== 'linux' || (mode === 'no' && this.base === null)) return true
    try {
      this.base ??= Number(readFileSync(PLACE, 'latin1'))
    } catch (error) {
      this.log.warning(`Unable to read oom_score_adj: ${systemReason(error)}`)
      return false
    }
    const own = Number(this.store.list('oom-score-adj-values')[this.isReplica() ? 1 : 0])
    const score = mode === 'no' ? this.base : mode === 'absolute' ? own : this.base + own
    if (!this.write(Math.max(-LIMIT, Math.min(LIMIT, score)))) return false
    if (mode === 'no') this.base = null
    return true
  }

  private write(score: number): boolean {
    try {
      writeFileSync(PLACE, `${score}\n`)
      return true
    } catch (error) {
      this.log.warning(`Unable to write oom_score_adj: ${systemReason(error)}`)
      return false
    }
  }
}
