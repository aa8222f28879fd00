/**
 * Completes the users at the start: those of the configuration exist already; this loads those of `aclfile`,
 * or lets CONFIG REWRITE write the former.
 */
import type { CommandHost } from '../command/context.ts'
import type { ConfigStore } from '../config/store.ts'
import type { Log } from '../ports/log.ts'
import { roleKey } from './roles.ts'
import type { User } from './user.ts'
import { missingRole } from './user-lines.ts'
import type { Users } from './users.ts'

const BOTH =
  'Configuring Redis with users defined in redis.conf and at the same setting an ACL file path is invalid. ' +
  'This setup is very likely to lead to configuration errors and security holes, please define either an ' +
  'ACL file or declare users directly in your redis.conf, but not both.'

/** Returns null, or why the server must not start. */
export function loadUsers(host: CommandHost, store: ConfigStore, log: Log): string | null {
  const { users } = host
  users.databases = host.databases
  const file = host.userFile()
  const linesOf = (some: User[]) => (file === null ? some.map(each => each.line().split(' ').slice(1)) : [])
  store.rewriteValue('role', () => linesOf(users.roles()))
  store.rewriteValue('user', () => linesOf(users.all()))
  const roles = store.fileLines('role')
  if (file !== null && store.fileLines('user').length + roles.length > 0) return BOTH
  const error = file?.load() ?? refuseRoles(users, roles) ?? missingRole(users.snapshot())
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

function refuseRoles(users: Users, lines: readonly (readonly string[])[]): string | null {
  const seen = new Set<string>()
  for (const [name = '', ...rules] of lines) {
    const refusal = seen.has(name) ? `Duplicate role '${name}'` : users.refusal([roleKey(name), ...rules])
    if (refusal !== null) return refusal
    seen.add(name)
  }
  return null
}
