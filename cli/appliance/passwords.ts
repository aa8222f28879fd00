/*
 * The passwords of `holdfast up`. One password takes three directives in six files or more, and a node that
 * lacks one of them is open, or cannot follow the others. So `up` writes them before it starts the nodes.
 */
import { chmodSync, copyFileSync, existsSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { latin1Bytes } from '../../shared/bytes/text.ts'
import { RewriteText } from '../../shared/config/rewrite.ts'
import { fromUtf8, quoteIfNeeded } from '../../shared/config/split-args.ts'
import { readEdited } from '../../shared/io/disk/config-files.ts'
import { writeFileNow } from '../../shared/io/disk/small-files.ts'
import { Mistake } from '../mistake.ts'
import { Access, accessOf, hashRule, type Line, topicOf } from './access.ts'
import { masterName, type Node } from './layout.ts'

/** The topics that say who may use a node, and how it logs in to the others. */
const OF_ACCESS = /^(requirepass|master(auth|user)|cluster-secret|user .*|sentinel \w+-(pass|user))$/
const ANONYMOUS_READS = 'control-anonymous-reads'
/** The rules of ACL that give or take passwords. */
const OF_PASSWORDS = /^([<>#!]|nopass$|resetpass$)/
const PRIVATE = 0o700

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
    if (lines.length > 0) write(node, lines)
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
    write(access.node, [
      ...demanding(access, own),
      ...offering(access, passwords.server),
      ...(access.value('sentinel sentinel-pass') !== '' && isDefault(access.value('sentinel sentinel-user'))
        ? [['sentinel', 'sentinel-pass', fromUtf8(own)]]
        : []),
      [ANONYMOUS_READS, 'no'],
    ])
  }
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
    write(access.node, lines)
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

/** A node creates its files so that everybody may read them, so their directory has to keep others out. */
export function hidePasswords(nodes: readonly Node[]): void {
  for (const { node, isOpen } of accessOf(nodes)) if (!isOpen) chmodSync(node.directory, PRIVATE)
}

/** The lines replace those about the same topics. */
function write({ configPath, directory }: Node, lines: readonly Line[]): void {
  const file = new RewriteText(readEdited(configPath), topicOf)
  for (const line of lines) file.put(topicOf(line), line.map(quoteIfNeeded).join(' '), true)
  chmodSync(directory, PRIVATE)
  const failure = writeFileNow(configPath, latin1Bytes(file.text()))
  if (failure !== null) throw new Mistake(`Cannot write ${configPath}: ${failure}.`)
}
