/*
 * What `holdfast up` makes of the passwords that the user gives. A new appliance gets them, or else a random
 * one. An existing one keeps its own unless the user says otherwise: the environment may be meant for other
 * servers.
 */

import { writeFileSync } from 'node:fs'
import { Mistake } from '../core/errors/mistake.ts'
import type { TargetFlags } from '../core/flags/flags.ts'
import type { Login } from '../core/io/address.ts'
import { accessOf } from '../core/local/access.ts'
import { openMark } from '../core/local/directory.ts'
import { keptPartner } from '../core/local/identity.ts'
import type { Layout, Node } from '../core/local/layout.ts'
import { commandFor, type Settings, setting, type Words } from '../core/local/wording.ts'
import { randomPassword } from '../jobs/settings/new-password.ts'
import type { LastFlags } from './last-flags.ts'
import {
  arrangeNodeUser,
  closeControlPorts,
  completePasswords,
  hidePasswords,
  setPasswords,
} from './passwords.ts'

export interface LoginFlags
  extends Pick<TargetFlags, 'user' | 'password' | 'sentinelUser' | 'sentinelPassword'> {
  readonly setPassword?: boolean
  readonly noPassword?: boolean
}

const KINDS = ['server', 'sentinel'] as const
const VARIABLES = {
  server: { user: 'HOLDFAST_USER', password: 'HOLDFAST_PASSWORD' },
  sentinel: { user: 'HOLDFAST_SENTINEL_USER', password: 'HOLDFAST_SENTINEL_PASSWORD' },
} as const

function loginFor(kind: Node['kind'], flags: LoginFlags): Login & { readonly isFlag: boolean } {
  const [user, password] =
    kind === 'server' ? [flags.user, flags.password] : [flags.sentinelUser, flags.sentinelPassword]
  const name = user ?? process.env[VARIABLES[kind].user] ?? ''
  return {
    user: name === 'default' ? '' : name,
    password: flags.noPassword ? '' : (password ?? process.env[VARIABLES[kind].password] ?? ''),
    isFlag: password !== undefined,
  }
}

/** Whether the user has chosen to have no password. */
function wantsNone({ noPassword, password = process.env.HOLDFAST_PASSWORD }: LoginFlags): boolean {
  return noPassword === true || password === ''
}

/**
 * The logins to try, by the kind of node.
 * @throws Mistake if the flags do not go together
 */
export function givenLogins(flags: LoginFlags): Record<Node['kind'], Login[]> {
  const [server, sentinel] = [loginFor('server', flags), loginFor('sentinel', flags)]
  if ([server, sentinel].some(({ isFlag, password }) => isFlag && password === '')) {
    throw new Mistake('The password is empty.')
  }
  if (flags.setPassword && (wantsNone(flags) || server.user !== '' || sentinel.user !== '')) {
    throw new Mistake('To set a password, give it with HOLDFAST_PASSWORD or --password, and name no user.')
  }
  const usable = (...logins: Login[]) => logins.filter(({ password }) => password !== '')
  const ofRedis = { user: server.user, password: process.env.REDISCLI_AUTH ?? '' }
  return { server: usable(server, ofRedis), sentinel: usable(sentinel, server, ofRedis) }
}

/** What the flags say about the topic `password`; undefined if they only give a login. */
export function passwordStatement(flags: LoginFlags): unknown {
  const logins = KINDS.map(kind => loginFor(kind, flags))
  const sets = flags.setPassword || logins.some(({ isFlag, user }) => isFlag && user === '')
  return sets ? [flags.setPassword, ...logins.map(({ password }) => password)] : undefined
}

/**
 * Brings the files up to date, and says what it has changed or left.
 * @param fresh the nodes whose files have just been written
 * @returns whether it has made up a password
 */
export function applyPasswords(
  { nodes, dataDirectory }: Layout,
  fresh: readonly Node[],
  flags: LoginFlags,
  words: Words,
  last: LastFlags,
): boolean {
  arrangeNodeUser(nodes, false)
  const [given = '', sentinel = ''] = KINDS.map(kind => loginFor(kind, flags)).map(({ user, password }) =>
    user === '' ? password : '',
  )
  const isNew = fresh.length === nodes.length
  const before = accessOf(nodes)
  const isAsked = flags.password !== undefined && before.every(({ isOpen }) => isOpen)
  const isRepeated = last.repeats('password')
  const isOpen = before.every(({ node, isOpen }) => isOpen || node.kind === 'sentinel')
  if (flags.noPassword && !isOpen)
    throw new Mistake('The servers have a password, so nothing was started; leave out --no-password.')
  if (flags.noPassword || (isNew && wantsNone(flags))) writeFileSync(openMark(dataDirectory), '')
  if (flags.setPassword && given === '' && !isOpen && !isRepeated)
    throw new Mistake('To change the password, give the new one with HOLDFAST_PASSWORD or --password.')
  // The users of an ACL file are the user's own.
  const isDue = flags.setPassword ? !isRepeated : isNew && before.every(each => each.userFile === undefined)
  const isMadeUp = given === '' && isOpen && isDue && !wantsNone(flags)
  const server = isMadeUp ? randomPassword() : given
  if (server !== '' && !isRepeated && (isNew || isAsked || flags.setPassword)) {
    if (keptPartner(nodes) !== null)
      throw new Mistake(
        'A new password would lock out the other site, so nothing was started; ' +
          '"holdfast rotate-password" sets or changes that of both while they run.',
      )
    setPasswords(nodes, { server, sentinel: sentinel || server })
  }
  const completed = completePasswords(nodes).map(({ name }) => name)
  if (completed.length > 0) console.log(`Added the password that was missing in ${completed.join(', ')}.`)
  hidePasswords(nodes)
  closeControlPorts(nodes)
  const all = accessOf(nodes)
  if (!isRepeated) for (const kind of KINDS) checkGiven(kind, nodes, flags, setting(words, 'setPassword'))
  else if (server !== '' && all[0]!.password(all) !== server)
    console.log(last.keeping('the password', flags.setPassword ? undefined : setting(words, 'setPassword')))
  return isMadeUp
}

/** Nobody should take a password for set that is not. */
function checkGiven(kind: Node['kind'], nodes: readonly Node[], flags: LoginFlags, toSet: string): void {
  const { user, password, isFlag } = loginFor(kind, flags)
  const all = accessOf(nodes)
  const access = all.find(({ node }) => node.kind === kind)
  if (password === '' || access === undefined) return
  const kept = access.password(all)
  if (user !== '' ? !access.isOpen : !access.isOpen && (kept ?? password) === password) return
  const what = `The ${kind}s have ${access.isOpen ? 'no' : 'another'} password`
  const way = user === '' ? `add ${toSet} to set the one that you have given` : `${user} is only a login`
  if (isFlag && user === '') throw new Mistake(`${what}, so nothing was started; ${way}.`)
  console.log(`${what}, and that stays so; ${way}.`)
}

export function describePasswords(nodes: readonly Node[]): string[] {
  const closed = accessOf(nodes).filter(({ isOpen }) => !isOpen)
  const kinds = KINDS.filter(kind => closed.some(({ node }) => node.kind === kind))
  if (kinds.length === 0) return []
  return [`Clients need a password for the ${kinds.join('s and the ')}s; "holdfast url" prints it.`]
}

export function explainLock({ kind, name }: Node, settings: Settings, words: Words): string {
  const { user, password } = VARIABLES[kind]
  return [
    `${name} demands a login, and none that was given or that its files hold may ask it for its state.`,
    'Nothing was changed. Give that of an administrator:',
    '',
    `  ${user}=... ${password}=... ${commandFor(words, 'up', settings)}`,
  ].join('\n')
}
