/**
 * Parses the lines of an ACL file: `user <name> <rules>`, `role <name> <rules>`, a comment as in Redis 8.8,
 * or nothing. Reports all errors together, so that they can be corrected at once.
 */
import { trim } from '../bytes/ascii.ts'
import { saysNothing } from '../config/edited-text.ts'
import { UNKNOWN_COMMAND } from './errors.ts'
import { keyOfLine, NO_SUCH_ROLE, refuseRoleName, roleKey } from './roles.ts'
import type { User } from './user.ts'
import { isOneWord, joinSelectors } from './words.ts'

const NOTHING_CHANGED =
  'WARNING: ACL errors detected, no change to the previously active ACL rules was performed'

/** The users by name, or all errors in one text. */
export function readUserLines(
  text: string,
  file: string,
  make: (name: string) => User,
): Map<string, User> | string {
  const users = new Map<string, User>()
  let faults = ''
  for (const [i, line] of text.split('\n').entries()) {
    if (!saysNothing(line)) faults += readLine(wordsOfUser(line), `${file}:${i + 1}`, users, make)
  }
  const missing = missingRole(users)
  if (missing !== null) faults += `${file}: ${missing}. `
  return faults === '' ? users : faults + NOTHING_CHANGED
}

/** An error text if a user has a role that is not among them; or null. */
export function missingRole(all: ReadonlyMap<string, User>): string | null {
  for (const { name, roles } of all.values()) {
    const missing = roles.find(role => !all.has(roleKey(role)))
    if (missing !== undefined)
      return `Error in the rule 'role=${missing}' of the user '${name}': ${NO_SUCH_ROLE}`
  }
  return null
}

/** A password may contain tabs, so they separate words only in a line that has one before any password. */
export function wordsOfUser(line: string): string[] {
  const text = trim(line)
  return text.split(/^[^<>]*\t/.test(text) ? /[ \t]+/ : / +/)
}

/** Adds the user of a line; returns the line's errors, '' for none. */
function readLine(
  [keyword, name, ...words]: readonly string[],
  place: string,
  users: Map<string, User>,
  make: (name: string) => User,
): string {
  if (keyword === 'role') {
    const refusal = refuseRoleName(name ?? '')
    if (refusal !== null)
      return `${place}: ${name ? `invalid role name: ${refusal}` : 'the line requires a role name'}. `
  } else if (keyword !== 'user' || name === undefined) {
    return `${place} should start with user keyword followed by the username. `
  } else if (!isOneWord(name)) return `${place}: username '${name}' contains invalid characters. `
  const key = keyOfLine([keyword, name!])
  if (users.has(key))
    return `WARNING: Duplicate ${keyword} '${name}' found on line ${place.split(':').at(-1)}. `
  const user = make(key)
  users.set(key, user)
  const rules = joinSelectors(words)
  if (!Array.isArray(rules)) return `${place}: Unmatched parenthesis in selector definition. `
  let faults = ''
  let told = false
  for (const rule of rules) {
    const error = user.apply(rule)
    if (error === null) continue
    // The names of commands are not secret; for other rules only the first error is reported, without the
    // rule itself.
    if (error === UNKNOWN_COMMAND) faults += `${place}: Error in applying operation '${rule}': ${error}. `
    else if (!told) faults += `${place}: ${error}. `
    told = told || error !== UNKNOWN_COMMAND
  }
  return faults
}
