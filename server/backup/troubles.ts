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
  /** By the last marks: `whole` if they have a progress, and `broken` if they had one and have lost it. */
  history: 'unknown' | 'whole' | 'broken' = 'unknown'
  gaps = 0
  lastGapMs = 0
  private folder = ''
  /** After a change of the folder, the time of the last snapshot in the former one. */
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
    // Marks in a new folder first repeat the old folder's progress, and then have none until its own snapshot
    // is stored. That is no gap, because its log continues that of the old folder.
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
