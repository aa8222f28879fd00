/** Tries a change of a user in the tool: whom it would lock out, and the command that reverts it. */
import { NODE_USER } from '../../../shared/acl/node-user.ts'
import type { User } from '../../../shared/acl/user.ts'
import { linkRoles, Users } from '../../../shared/acl/users.ts'
import { commandsOf } from '../check/configuration.ts'

type UsersByName = ReadonlyMap<string, User | undefined>

let reader: Users | undefined

/** Undefined if the rules cannot be read here, which is then left to the server. */
export function userWith(name: string, rules: readonly string[], from?: User): User | undefined {
  reader ??= new Users(commandsOf('server'))
  const user = reader.draft(name, rules, from)
  return typeof user === 'string' ? undefined : user
}

export function passwordRules(user: User): string[] {
  return user.noPassword ? ['nopass'] : user.hashes().map(hash => `#${hash}`)
}

function can(user: User | undefined, ...commands: string[]): boolean {
  return user?.enabled === true && passwordRules(user).length > 0 && commands.every(name => user.mayRun(name))
}

function withRoles(users: UsersByName): UsersByName {
  return linkRoles(new Map([...users].flatMap(([name, user]) => (user ? [[name, user] as const] : []))))
}

/**
 * In the form of `hazardsOf`.
 * @param ofReplicas the user as whom replicas log in; '' without any
 */
export function userHazards(former: UsersByName, next: UsersByName, ofReplicas = ''): string[] {
  const [before, after] = [withRoles(former), withRoles(next)]
  // With less, `holdfast user set` cannot give anything back.
  const administrators = (users: UsersByName) =>
    [...users.keys()].filter(
      name => name !== NODE_USER && can(users.get(name), 'acl|setuser', 'config|get', 'info'),
    )
  const replicates = (users: UsersByName) => can(users.get(ofReplicas), 'psync', 'replconf', 'ping')
  const [last] = administrators(after).length === 0 ? administrators(before) : []
  return [
    ...(last === undefined ? [] : [`that would lock out ${last}, the last user who can manage users`]),
    ...(replicates(before) && !replicates(after)
      ? [`that would lock out the replicas, which log in as ${ofReplicas}`]
      : []),
  ]
}

/** The words after `holdfast`; null if nothing has changed. They have no hash of a valid password. */
export function userRevert(name: string, before: User | undefined, after: User | undefined): string[] | null {
  if (before === undefined) return after === undefined ? null : ['user', 'delete', name]
  if (after === undefined) return ['user', 'set', name, ...before.rules()]
  const rights = (user: User) => user.rules().filter(rule => !/^(#|(on|off|nopass)$)/.test(rule))
  const resets = [
    'resetkeys',
    'clearselectors',
    ...(after.roles.length > 0 ? ['resetroles'] : []),
    ...(rights(after).some(rule => /^(db=|resetdbs)/.test(rule)) ? ['alldbs'] : []),
  ]
  const [had, has] = [passwordRules(before), passwordRules(after)]
  const removed = had.filter(rule => !has.includes(rule))
  const added = has.filter(rule => !had.includes(rule))
  const rules = [
    ...(before.enabled === after.enabled ? [] : [before.enabled ? 'on' : 'off']),
    ...added.map(() => (added.length === has.length ? 'resetpass' : '<THE-NEW-PASSWORD')),
    ...removed,
    ...(rights(before).join(' ') === rights(after).join(' ') ? [] : [...resets, ...rights(before)]),
  ]
  return rules.length === 0 ? null : ['user', 'set', name, ...rules]
}
