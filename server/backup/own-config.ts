/**
 * Logs the primary's users, and its shared directives that differ from the defaults, as metadata. Those that
 * come from its files are nowhere else in the log, and the files may be lost with the disks. Only `holdfast
 * restore` reads these entries.
 */
import { DEFAULT_USER } from '../../shared/acl/users.ts'
import { createServerConfig } from '../config/server-config.ts'
import { SHARED_DIRECTIVES } from '../config/shared-directives.ts'
import type { Server } from '../engine/server.ts'
import { keyOf } from '../shared-config/entry.ts'
import { valuesInForce } from '../shared-config/in-force.ts'

let defaults: ReadonlyMap<string, string> | undefined

export function defaultSettings(): ReadonlyMap<string, string> {
  if (defaults !== undefined) return defaults
  const { store } = createServerConfig()
  return (defaults = new Map(SHARED_DIRECTIVES.values().map(name => [name, store.text(name)])))
}

export class OwnConfig {
  private readonly server: Server
  /** The snapshot of the users that was logged last; null when a directive or an entry has changed since. */
  private logged: object | null = null

  constructor(server: Server) {
    this.server = server
    server.store.onCommit(() => (this.logged = null))
    server.metadata.listen('backup-config', () => (this.logged = null))
  }

  /** On a primary that may add to its log. */
  log(): void {
    const { host, logger, metadata } = this.server
    if (this.logged === host.users.snapshot()) return
    const values = valuesInForce(this.server)
    for (const [name, value] of defaultSettings()) {
      const key = keyOf({ kind: 'setting', name })
      if (values.get(key) === value) values.delete(key)
    }
    // A restore only reports that `default` was restricted, so the hash of its password is not archived.
    const key = keyOf({ kind: 'user', name: DEFAULT_USER })
    if (host.users.passwordNeeded || !host.users.default.unlimited) values.set(key, '[]')
    else values.delete(key)
    for (const [name] of metadata.entries('backup-config'))
      if (!values.has(name)) metadata.delete('backup-config', name)
    let error: string | null = null
    for (const [name, value] of values)
      if (metadata.get('backup-config', name) !== value)
        error = metadata.set('backup-config', name, value) ?? error
    if (error !== null) logger.warning(`Backup: not all users are archived: ${error}.`)
    this.logged = host.users.snapshot()
  }
}
