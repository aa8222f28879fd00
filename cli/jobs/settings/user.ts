/** `holdfast user`: lists and changes the users of all servers. */
import { NODE_USER } from '../../../shared/acl/node-user.ts'
import { isRoleKey } from '../../../shared/acl/roles.ts'
import { readCertainTarget, readTarget } from '../../core/connect/target.ts'
import { exitCodes } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { hashRule } from '../../core/local/access.ts'
import type { JobFlags } from '../../core/operation/flags.ts'
import { print, printJson, table, warn } from '../../core/output/output.ts'
import { changeEverywhere } from './everywhere.ts'
import { listOf, readUsers, withoutHashes } from './holdings.ts'
import { passwordOnStdin, randomPassword } from './new-password.ts'
import { previewUser } from './preview.ts'

interface UserFlags extends JobFlags {
  readonly force?: boolean
  readonly passwordStdin?: boolean
  readonly generatePassword?: boolean
}

export async function listUsers(flags: UserFlags): Promise<number> {
  const target = readTarget(undefined, flags, 'server')
  const users = (await listOf(target, readUsers)).map(({ name, value, ...holders }) => {
    return { name, passwords: value.split(' #').length - 1, rules: withoutHashes(value), ...holders }
  })
  const rows = users.map(({ name, passwords, rules, on }) => [name, `${passwords}`, on, rules])
  if (flags.json) printJson(users.map(({ on, ...fields }) => fields))
  else print(...table([['USER', 'PASSWORDS', 'SERVERS', 'RULES'], ...rows]))
  return users.every(({ on }) => on === 'all') ? exitCodes.ok : exitCodes.problems
}

export async function setUser(name: string, words: string[], flags: UserFlags): Promise<number> {
  // It is added to a line that was refused, and so at its end.
  const given = words.filter(word => word !== '--force')
  if (given.some(rule => /^(--|-[a-z]$)/.test(rule)))
    throw new Mistake("Put the flags before the user's name.")
  refuseName(name)
  const target = readCertainTarget(undefined, flags, 'server')
  const generated = flags.generatePassword ? randomPassword() : undefined
  const password = flags.passwordStdin
    ? await passwordOnStdin('Pipe the password into --password-stdin.')
    : generated
  // An error repeats the rule.
  const rules = [...given, ...(password === undefined ? [] : [`>${password}`])].map(rule =>
    /^[<>]/.test(rule) ? hashRule(rule.slice(1)).replace('#', rule[0] === '<' ? '!' : '#') : rule,
  )
  return changeEverywhere(target, flags, {
    title: 'user set',
    request: ['ACL', 'SETUSER', name, ...rules],
    isShareable: true,
    locksOut: rules.some(rule => /^([#!]|(off|reset|resetpass)$)/i.test(rule)) ? name : undefined,
    isForced: flags.force || given.length < words.length,
    preview: sessions => previewUser(sessions, name, rules),
    report(notes) {
      if (generated === undefined) return print(`The user ${name} is set.`, ...notes)
      warn(`The user ${name} is set. Its new password is shown only now:`)
      print(generated)
      notes.forEach(warn)
    },
  })
}

export async function deleteUser(name: string, flags: UserFlags): Promise<number> {
  refuseName(name)
  const target = readCertainTarget(undefined, flags, 'server')
  return changeEverywhere(target, flags, {
    title: 'user delete',
    request: ['ACL', 'DELUSER', name],
    isShareable: true,
    locksOut: name,
    isForced: flags.force,
    async preview(sessions) {
      const all = await Promise.all(sessions.map(readUsers))
      if (!all.some(users => users.has(name))) throw new Mistake(`There is no user ${name}.`)
      return previewUser(sessions, name, null)
    },
    report: notes => print(`The user ${name} is deleted.`, ...notes),
  })
}

function refuseName(name: string): void {
  // The list shows a role by its key.
  if (isRoleKey(name))
    throw new Mistake('That is a role. Change it with ACL SETROLE, or delete it with ACL DELROLE.')
  if (name !== NODE_USER) return
  throw new Mistake(
    `The nodes log in to each other as ${name}; "holdfast rotate-password" renews its secret.`,
  )
}
