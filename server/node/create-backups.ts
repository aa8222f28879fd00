/**
 * Keeps a node's backups where its directives say, which may change while it runs. Their code is loaded only
 * when they are first needed.
 */

import type { Backups, BackupsParts } from '../backup/backups.ts'
import { backupLocation, STORE_DIRECTIVES } from '../config/directives/backup.ts'
import type { ShutdownStep } from '../scheduler/shutdown-step.ts'
import type { Task } from '../scheduler/task.ts'
import type { NodePorts } from './ports.ts'

export class BackupSwitch {
  /** Their field is kept equal to `current`. */
  readonly holders: { backups: unknown }[] = []
  private backups: Backups | null = null
  private location = ''
  private readonly parts: BackupsParts
  private readonly ports: NodePorts

  constructor(parts: BackupsParts, ports: NodePorts) {
    const { authority, metadata, store } = parts.engine.server
    this.parts = parts
    this.ports = ports
    if (ports.backups === undefined) return
    store.onPrepare(STORE_DIRECTIVES, changed => {
      const reason = ports.backups!().refusalOf(store, changed.includes('backup-to'))
      return reason === null ? { commit() {} } : { reason }
    })
    store.onChange(STORE_DIRECTIVES, () => this.follow(true))
    store.onChange(['deployment-id', 'appendonly', 'save'], () => this.follow(false))
    // A primary notes the deletions since a flush from its first request on, even without backups.
    authority.onChange.push(() => metadata.count('backup-flush') > 0 && this.load().reviewMisses())
    this.follow(false)
  }

  private load(): Backups {
    const code = this.ports.backups!()
    return (this.backups ??= new code.Backups(this.parts, this.ports, code.ownStore()))
  }

  /** Null while there are none. */
  get current(): Backups | null {
    return this.location === '' ? null : this.backups
  }

  *finish(...options: Parameters<ShutdownStep>): Task<boolean> {
    return this.current === null || (yield* this.current.shutdownStep(...options))
  }

  /** @param isOtherStore the way to the store has changed, even if its location has not */
  private follow(isOtherStore: boolean): void {
    const { server } = this.parts.engine
    const location = backupLocation(server.store)
    if (location === this.location && (location === '' || !isOtherStore)) return
    this.location = location
    this.load().moveTo(location, () => this.ports.backups!().storeOf(server.store))
    for (const holder of this.holders) holder.backups = this.current
  }
}
