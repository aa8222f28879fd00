/**
 * A role of Valkey 9.2 is a named set of permissions, which users have in addition to their own. It is kept
 * among the users, under a key that is no user's name. So it is shared, saved and backed up like one.
 */

const PREFIX = 'role '

export const NO_SUCH_ROLE = 'The specified ACL role does not exist'

export function roleKey(name: string): string {
  return PREFIX + name
}

export function isRoleKey(key: string): boolean {
  return key.startsWith(PREFIX)
}

/** The first two words of its line in an ACL file. */
export function headOf(key: string): [kind: 'user' | 'role', name: string] {
  return isRoleKey(key) ? ['role', key.slice(PREFIX.length)] : ['user', key]
}

/** The reverse of `headOf`. */
export function keyOfLine([kind, name = '']: readonly string[]): string {
  return kind === 'role' ? roleKey(name) : name
}

/** The keys of the roles that these rules, as a server describes a user, assign. */
export function rolesIn(rules: readonly string[]): string[] {
  return rules.flatMap(rule => /^role=(.*)/.exec(rule)?.[1]?.split(',').map(roleKey) ?? [])
}

/** The request that gives a user or role exactly these rules. */
export function requestToSet(key: string, rules: readonly string[]): string[] {
  const [kind, name] = headOf(key)
  return ['ACL', kind === 'role' ? 'SETROLE' : 'SETUSER', name, 'reset', ...rules]
}

/** Why a configuration file or the rule `role=` could not name such a role; or null. */
export function refuseRoleName(name: string): string | null {
  if (name === '') return "Role names can't be empty"
  if (/[^!-~]/.test(name)) return 'Role names must be printable ASCII without spaces'
  if (name.includes(',')) return "Role names can't contain commas"
  return /["'\\]/.test(name) ? "Role names can't contain quotes or backslashes" : null
}
