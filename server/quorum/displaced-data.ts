/**
 * A primary that starts with data which its sync set cannot vouch for gets the data of the other members, who
 * have every confirmed write. But an operator may have put a backup there, and expect it to spread. So this
 * is logged with the way to restore one, and the RDB file is set aside before the next save replaces it.
 */
import { failureOf } from '../../shared/disk/attempt.ts'
import type { Files } from '../../shared/ports/files.ts'
import type { Server } from '../engine/server.ts'

interface Loaded {
  readonly keys: number
  /** Whether they are from `dbfilename`, and not from an append only file. */
  readonly isSnapshot: boolean
}

export class DisplacedData {
  /** What this server has loaded as a primary, until its data counts or it follows another. */
  private loaded: Loaded | null = null
  private keptPath: string | null = null
  private readonly server: Pick<Server, 'logger' | 'store'>
  private readonly files: Files

  constructor(server: Pick<Server, 'logger' | 'store'>, files: Files) {
    this.server = server
    this.files = files
  }

  /**
   * The file that was set aside, until it is removed. Without an append only file it is most likely the
   * server's own, from before a crash, and only the log tells of it.
   */
  get backup(): string | null {
    const { files, keptPath, server } = this
    return keptPath !== null && server.store.bool('appendonly') && files.existsNow(keptPath) ? keptPath : null
  }

  startedAsPrimary(keys: number, isSnapshot: boolean): void {
    if (keys > 0) this.loaded = { keys, isSnapshot }
  }

  /** After each change of the role or the state. */
  review(counts: boolean, isReplica: boolean): void {
    const { loaded } = this
    if (loaded === null || (!counts && !isReplica)) return
    this.loaded = null
    if (!counts) this.displace(loaded)
  }

  private displace({ keys, isSnapshot }: Loaded): void {
    const { logger, store } = this.server
    const name = store.path('dbfilename')
    const path = this.files.resolve(`${name}.replaced`)
    const failure = isSnapshot ? failureOf(() => this.files.renameNow(name, path)) : null
    if (failure !== null) logger.warning(`Quorum: can't keep ${name} as ${path}: ${failure}`)
    else if (isSnapshot) this.keptPath = path
    const kept = this.keptPath === null ? '' : ` ${name} is kept as ${path}.`
    logger.warning(
      `Quorum: the ${keys} keys that this server has loaded give way to the data of the other members, ` +
        `who have the confirmed writes.${kept} If it is a backup for all of them, run "holdfast restore ` +
        `${this.keptPath ?? '<file>'} <a sentinel, or the primary> --replace".`,
    )
  }
}
