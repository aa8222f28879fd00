/**
 * Completes the users at the start: those of the configuration exist already; this loads those of `aclfile`,
 * or lets CONFIG REWRITE write the former.
 */
import type { CommandHost } from '../command/context.ts'
import type { ConfigStore } from '../config/store.ts'
import type { Log } from '../ports/log.ts'

const BOTH =
  'Configuring Redis with users defined in redis.conf and at the same setting an ACL file path is invalid. ' +
  'This setup is very likely to lead to configuration errors and security holes, please define either an ' +
  'ACL file or declare users directly in your redis.conf, but not both.'

/** Returns null, or why the server must not start. */
export function loadUsers(host: CommandHost, store: ConfigStore, log: Log): string | null {
  const { users } = host
  users.databases = host.databases
  const file = host.userFile()
  const configured = store.fileLines('user')
  store.rewriteValue('user', () =>
    file === null ? users.all().map(user => user.line().split(' ').slice(1)) : [],
  )
  if (file !== null && configured.length > 0) return BOTH
  const error = file?.load() ?? null
  if (error !== null) return `Aborting Redis startup because of ACL errors: ${error}`
  for (const { name, enabled } of users.all()) {
    if (enabled) continue
    log.notice(
      `The user '${name}' is disabled (there is no 'on' modifier in the user description). Make sure this ` +
        'is not a configuration error.',
    )
  }
  return null
}
