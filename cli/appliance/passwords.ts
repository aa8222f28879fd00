/*
 * The passwords of `holdfast up`. One password takes three directives in six files or more, and a node that
 * lacks one of them is open, or cannot follow the others. So `up` writes them before it starts the nodes.
 */

import { chmodSync, copyFileSync, existsSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { NODE_USER } from '../../shared/acl/node-user.ts'
import { fromUtf8 } from '../../shared/config/split-args.ts'
import { Mistake } from '../core/errors/mistake.ts'
import { Access, accessOf, hashRule, type Line, topicOf } from '../core/local/access.ts'
import { markPasswordsEdited, PRIVATE, writeLines, writeSharedState } from '../core/local/edit-config.ts'
import { masterName, type Node } from '../core/local/layout.ts'
import { randomPassword } from '../jobs/settings/new-password.ts'

/** The topics that say who may use a node, and how it logs in to the others. */
const OF_ACCESS =
  /^(requirepass|master(auth|user)|cluster-secret|shared-config.*|user .*|sentinel \w+-(pass|user))$/
const ANONYMOUS_READS = 'control-anonymous-reads'
/** The rules of ACL that give or take passwords. */
export const OF_PASSWORDS = /^([<>#!]|nopass$|resetpass$)/

/** A node that has lost its files gets the users and passwords of another one. */
export function inheritAccess(fresh: readonly Node[], nodes: readonly Node[]): void {
  for (const node of fresh) {
    const sibling = nodes.find(each => each.kind === node.kind && !fresh.includes(each))
    if (sibling === undefined) continue
    const access = new Access(sibling)
    const lines = access.lines.filter(line => OF_ACCESS.test(topicOf(line)))
    const { userFile } = access
    if (userFile !== undefined && existsSync(userFile)) {
      const own =
        dirname(userFile) === sibling.directory ? join(node.directory, basename(userFile)) : userFile
      if (!existsSync(own)) copyFileSync(userFile, own)
      lines.push(['aclfile', fromUtf8(own)])
    }
    if (access.value(ANONYMOUS_READS) !== 'yes') lines.push([ANONYMOUS_READS, 'no'])
    if (lines.length > 0) writeLines(node, lines)
    const { sharedState } = access
    if (sharedState !== null) writeSharedState(new Access(node).statePath, sharedState)
  }
}

/**
 * With `shared-config` the nodes log in to servers as a user of their own. Gives it to those that would use
 * `default`.
 * @param renews whether all get a new secret
 */
export function arrangeNodeUser(nodes: readonly Node[], renews: boolean): void {
  const all = accessOf(nodes)
  const servers = all.filter(({ node }) => node.kind === 'server')
  const shares = servers.some(access => access.value('shared-config') === 'yes')
  const kept = servers.find(({ nodeLogin }) => nodeLogin)?.nodeLogin?.password
  const userOf = (access: Access) =>
    access.value(servers.includes(access) ? 'masteruser' : 'sentinel auth-user')
  if (kept === undefined && !(shares && servers.every(access => isDefault(userOf(access))))) return
  const secret = (renews ? undefined : kept) ?? randomPassword()
  for (const access of all) {
    const isServer = servers.includes(access)
    const isDue = userOf(access) === NODE_USER ? secret !== kept : isDefault(userOf(access))
    const login = isServer
      ? [
          ['masteruser', NODE_USER],
          ['masterauth', fromUtf8(secret)],
        ]
      : [
          ['sentinel', 'auth-user', masterName, NODE_USER],
          ['sentinel', 'auth-pass', masterName, fromUtf8(secret)],
        ]
    // It may follow a server elsewhere.
    const hasOtherLogin = kept !== undefined && !access.nodeLogin && access.value('masterauth') !== ''
    if (isDue && !hasOtherLogin) writeLines(access.node, login)
    // Only a server with the directive provides the user by itself.
    const isDeclared = access.value(`user ${NODE_USER}`) !== ''
    const declares = isDeclared ? secret !== kept : access.value('shared-config') !== 'yes'
    if (isServer && declares && access.userFile === undefined)
      writeLines(access.node, [['user', NODE_USER, 'on', hashRule(secret), '~*', '&*', '+@all']])
  }
}

/** Makes these the passwords of the user `default`, in place of any others. */
export function setPasswords(
  nodes: readonly Node[],
  passwords: Readonly<Record<Node['kind'], string>>,
): void {
  const all = accessOf(nodes)
  const filed = all.find(({ userFile }) => userFile !== undefined)?.userFile
  if (filed !== undefined) throw new Mistake(`The users are in the ACL file ${filed}; set passwords there.`)
  for (const access of all) {
    const own = passwords[access.node.kind]
    writeLines(access.node, [
      ...demanding(access, own),
      ...offering(access, passwords.server),
      ...(access.value('sentinel sentinel-pass') !== '' && isDefault(access.value('sentinel sentinel-user'))
        ? [['sentinel', 'sentinel-pass', fromUtf8(own)]]
        : []),
      [ANONYMOUS_READS, 'no'],
    ])
    markPasswordsEdited(access)
  }
  // Whoever had the old password, or needed none, could read it.
  arrangeNodeUser(nodes, true)
}

/** Where some nodes have a password, gives it to those that lack it. Returns these. */
export function completePasswords(nodes: readonly Node[]): Node[] {
  const all = accessOf(nodes)
  if (all.some(({ userFile }) => userFile !== undefined)) return []
  const passwordOf = (kind: Node['kind']): string | undefined => {
    const closed = all.filter(({ node, isOpen }) => node.kind === kind && !isOpen)
    const passwords = new Set(closed.map(access => access.password(all)))
    return passwords.size === 1 ? [...passwords][0] : undefined
  }
  const passwords = { server: passwordOf('server'), sentinel: passwordOf('sentinel') }
  return all.flatMap(access => {
    const own = passwords[access.node.kind]
    const offered = passwords.server === undefined ? [] : offering(access, passwords.server)
    const lines = [
      ...(own !== undefined && access.isOpen ? demanding(access, own) : []),
      ...offered.filter(line => access.value(topicOf(line)) === ''),
    ]
    if (lines.length === 0) return []
    writeLines(access.node, lines)
    return [access.node]
  })
}

/** The lines by which a node demands a password. */
function demanding({ defaultRules }: Access, password: string): Line[] {
  const lines = [['requirepass', fromUtf8(password)]]
  if (defaultRules === undefined) return lines
  const kept = defaultRules.filter(rule => !OF_PASSWORDS.test(rule))
  return [...lines, ['user', 'default', ...kept, hashRule(password)]]
}

/** The line by which a node logs in to the servers, unless it does so as another user. */
function offering(access: Access, password: string): Line[] {
  const isServer = access.node.kind === 'server'
  if (!isDefault(access.value(isServer ? 'masteruser' : 'sentinel auth-user'))) return []
  return [[...(isServer ? ['masterauth'] : ['sentinel', 'auth-pass', masterName]), fromUtf8(password)]]
}

function isDefault(user: string): boolean {
  return user === '' || user === 'default'
}

/** Logs, and the files of earlier releases, are readable for all, so their directory keeps others out. */
export function hidePasswords(nodes: readonly Node[]): void {
  for (const { node, isOpen } of accessOf(nodes)) if (!isOpen) chmodSync(node.directory, PRIVATE)
}

/** A first password from `rotate-password` closes only the servers' control ports while they run. */
export function closeControlPorts(nodes: readonly Node[]): void {
  const shown = accessOf(nodes).filter(access => access.value(ANONYMOUS_READS) === 'yes')
  if (shown.some(({ node }) => node.kind === 'server')) return
  for (const access of shown)
    if (!access.isOpen && access.value('requirepass') === '')
      writeLines(access.node, [[ANONYMOUS_READS, 'no']])
}
