/** `holdfast user`: lists and changes the users of all servers. */
import { NODE_USER } from '../../../shared/acl/node-user.ts'
import { hashRule } from '../../appliance/access.ts'
import { Mistake } from '../../mistake.ts'
import { readCertainTarget, readTarget } from '../connect/target.ts'
import { exitCodes } from '../failure.ts'
import type { TargetFlags } from '../flags.ts'
import { print, printJson, table, warn } from '../output.ts'
import { changeEverywhere } from './everywhere.ts'
import { holdingsOf, readUsers, variantsOf, withoutHashes } from './holdings.ts'
import { findMembers } from './members.ts'
import { passwordOnStdin, randomPassword } from './new-password.ts'
import { previewUser } from './preview.ts'

interface UserFlags extends TargetFlags {
  readonly force?: boolean
  readonly json?: boolean
  readonly passwordStdin?: boolean
  readonly generatePassword?: boolean
}

export async function listUsers(flags: UserFlags): Promise<number> {
  const target = readTarget(undefined, flags, 'server')
  const holdings = await holdingsOf((await findMembers(target)).servers, target, readUsers)
  const users = variantsOf(holdings).flatMap(([name, variants]) =>
    variants.flatMap(([rules, servers]) => {
      if (rules === undefined) return []
      return [{ name, passwords: rules.split(' #').length - 1, rules: withoutHashes(rules), servers }]
    }),
  )
  const isEverywhere = (servers: string[]) => servers.length === holdings.length
  const rows = users.map(({ name, passwords, rules, servers }) => [
    name,
    `${passwords}`,
    isEverywhere(servers) ? 'all' : servers.join(),
    rules,
  ])
  if (flags.json) printJson(users)
  else print(...table([['USER', 'PASSWORDS', 'SERVERS', 'RULES'], ...rows]))
  return users.every(({ servers }) => isEverywhere(servers)) ? exitCodes.ok : exitCodes.problems
}

export async function setUser(name: string, words: string[], flags: UserFlags): Promise<number> {
  // It is added to a line that was refused, and so at its end.
  const given = words.filter(word => word !== '--force')
  if (given.some(rule => /^(--|-[a-z]$)/.test(rule)))
    throw new Mistake("Put the flags before the user's name.")
  refuseNodeUser(name)
  const target = readCertainTarget(undefined, flags, 'server')
  const generated = flags.generatePassword ? randomPassword() : undefined
  const password = flags.passwordStdin
    ? await passwordOnStdin('Pipe the password into --password-stdin.')
    : generated
  // An error repeats the rule.
  const rules = [...given, ...(password === undefined ? [] : [`>${password}`])].map(rule =>
    /^[<>]/.test(rule) ? hashRule(rule.slice(1)).replace('#', rule[0] === '<' ? '!' : '#') : rule,
  )
  return changeEverywhere(await findMembers(target), target, {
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
  refuseNodeUser(name)
  const target = readCertainTarget(undefined, flags, 'server')
  const members = await findMembers(target)
  const holdings = await holdingsOf(members.servers, target, readUsers)
  if (!holdings.some(({ values }) => values.has(name))) throw new Mistake(`There is no user ${name}.`)
  return changeEverywhere(members, target, {
    request: ['ACL', 'DELUSER', name],
    isShareable: true,
    locksOut: name,
    isForced: flags.force,
    preview: sessions => previewUser(sessions, name, null),
    report: notes => print(`The user ${name} is deleted.`, ...notes),
  })
}

function refuseNodeUser(name: string): void {
  if (name !== NODE_USER) return
  throw new Mistake(
    `The nodes log in to each other as ${name}; "holdfast rotate-password" renews its secret.`,
  )
}
