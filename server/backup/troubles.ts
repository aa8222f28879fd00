/** What goes wrong with a shard's backups, as one server sees it. Each change is logged once. */
import type { Log } from '../../shared/ports/log.ts'
import type { Mark } from '../log/backup-notes.ts'
import { plain } from './appointment.ts'
import { NO_UPKEEP, type Upkeep } from './status.ts'

const IN_GAP = 'The history has a gap until the next snapshot is in the store'

export class Troubles {
  /** Why uploads fail; '' if they do not. */
  problem = ''
  upkeep: Upkeep = NO_UPKEEP
  /** What the marks have said of the history. */
  history: 'unknown' | 'whole' | 'broken' = 'unknown'
  gaps = 0
  lastGapMs = 0
  private folder = ''
  /** The time of the last snapshot in the folder before. */
  private inheritedMs = 0
  private readonly log: Pick<Log, 'notice' | 'warning'>

  constructor(log: Troubles['log']) {
    this.log = log
  }

  /** What is wrong besides the uploads; '' if nothing is. */
  get ofHistory(): string {
    return this.history === 'broken' ? IN_GAP : this.upkeep.problem
  }

  watchForGap({ folder, progress, timeMs }: Mark): void {
    // A new folder needs a snapshot of its own, but its log goes on from that of the last.
    if (folder !== this.folder && this.history === 'whole') this.inheritedMs = progress?.snapshotMs ?? 0
    this.folder = folder
    if (progress !== null) this.history = progress.snapshotMs === this.inheritedMs ? 'unknown' : 'whole'
    else if (this.history === 'whole') {
      this.history = 'broken'
      this.gaps++
      this.lastGapMs = timeMs
      this.log.warning(`Backup: ${IN_GAP}.`)
    }
  }

  noteUpkeep(upkeep: Upkeep): void {
    const problem = plain(upkeep.problem)
    if (problem !== '' && this.upkeep.problem === '') this.log.warning(`Backup: ${problem}.`)
    this.upkeep = { ...upkeep, problem }
  }

  complain(text: string): void {
    const problem = plain(text)
    if (problem === this.problem) return
    this.problem = problem
    if (problem === '') this.log.notice('Backup: archiving works again.')
    else this.log.warning(`Backup: ${problem}. Trying again.`)
  }
}
