/**
 * An edit of only a user's passwords. Its value is `resetpass` and the new ones, and takes the other rules
 * from the user's entry, which may arrive after the start.
 */
import type { Users } from '../../shared/acl/users.ts'
import { parsed, texts } from '../../shared/replication/schema.ts'
import { userOf, valueOfUser } from './in-force.ts'

function rulesOf(value: string): readonly string[] {
  return parsed(value, texts) ?? []
}

function isPassword(rule: string): boolean {
  return rule === 'nopass' || rule.startsWith('#')
}

/** All of a user's value but the passwords; '' if it is no user. */
export function rightsOf(value: string): string {
  return rulesOf(value)
    .filter(rule => !isPassword(rule))
    .join(' ')
}

export function passwordEditOf(value: string): string {
  return JSON.stringify(['resetpass', ...rulesOf(value).filter(isPassword)])
}

export function isPasswordEdit(value: string): boolean {
  return value.startsWith('["resetpass"')
}

/** An unreadable value stays as it is. */
export function withPasswords(users: Users, name: string, value: string, edit: string): string {
  const user = userOf(users, name, JSON.stringify([...rulesOf(value), ...rulesOf(edit)]))
  return typeof user === 'string' ? value : valueOfUser(user)
}
