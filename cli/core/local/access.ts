/*
 * Who may use the nodes of an appliance, as their files say: with included files and the ACL file, and
 * whatever CONFIG REWRITE or a person has made of them.
 */

import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { keyOf, type Topic } from '../../../server/shared-config/entry.ts'
import { NEW_PASSWORDS, parseState, type SavedState } from '../../../server/shared-config/state-file.ts'
import { NODE_USER } from '../../../shared/acl/node-user.ts'
import { lowerCase, trim } from '../../../shared/bytes/ascii.ts'
import { ConfigError } from '../../../shared/config/error.ts'
import { type ConfigReader, readConfig } from '../../../shared/config/parse.ts'
import { fromUtf8, utf8 } from '../../../shared/config/split-args.ts'
import { readChecked } from '../../../shared/io/disk/checked-files.ts'
import { configFiles, readEdited } from '../../../shared/io/disk/config-files.ts'
import { parsed, texts } from '../../../shared/replication/schema.ts'
import type { Login } from '../io/address.ts'
import type { Node, Program } from './layout.ts'

/** A directive and its arguments, one character per byte. */
export type Line = readonly string[]

const ALIASES: Readonly<Record<string, string>> = { primaryauth: 'masterauth', primaryuser: 'masteruser' }
/** Each of their lines is about something else. */
const REPEATED = ['rename-command', 'client-output-buffer-limit']

/** What a line is about: `requirepass`, `sentinel auth-pass`, `user default`. */
export function topicOf([directive = '', second = '']: Line): string {
  if (directive === 'sentinel') return `sentinel ${lowerCase(second)}`
  if (REPEATED.includes(directive)) return `${directive} ${lowerCase(second)}`
  return directive === 'user' ? `user ${second}` : (ALIASES[directive] ?? directive)
}

/** Its topic in the state of `shared-config`. */
export function sharedKeyOf(line: Line): string {
  return line[0] === 'user' ? topicOf(line) : `setting ${line[0]}`
}

/** The rule of ACL that stands for a password. */
export function hashRule(password: string): string {
  return `#${createHash('sha256').update(password).digest('hex')}`
}

export class Access<Of extends Program = Node> {
  readonly node: Of
  readonly lines: Line[] = []

  /** Of files that are missing or damaged it reads what it can: the node's start reports them. */
  constructor(node: Of) {
    this.node = node
    const inDirectory = (path: string) => fromUtf8(resolve(node.directory, utf8(path)))
    const reader: ConfigReader = {
      read: path => configFiles.read(inDirectory(path)),
      glob: pattern => configFiles.glob(inDirectory(pattern)),
    }
    try {
      const source = { file: fromUtf8(node.configPath), stdin: null, options: null }
      for (const { argv } of readConfig(source, reader)) if (argv !== null) this.lines.push(argv)
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error
    }
  }

  /** The last argument of the last line about a topic; '' without one. */
  value(topic: string): string {
    return utf8(this.lines.findLast(line => topicOf(line) === topic)?.at(-1) ?? '')
  }

  get userFile(): string | undefined {
    return this.value('aclfile') === '' ? undefined : resolve(this.node.directory, this.value('aclfile'))
  }

  get users(): Line[] {
    const file = this.userFile
    const lines = file !== undefined && existsSync(file) ? readEdited(file).split('\n') : []
    return [...this.lines, ...lines.map(line => trim(line).split(/ +/))].filter(([word]) => word === 'user')
  }

  /** The rules of the user `default`, which count for more than `requirepass`. */
  get defaultRules(): Line | undefined {
    return this.users.findLast(([, name]) => name === 'default')?.slice(2)
  }

  /** The file in `dir` that a directive names. */
  dataPath(directive: string, usual: string): string {
    return resolve(this.node.directory, this.value('dir'), this.value(directive) || usual)
  }

  get statePath(): string {
    return resolve(this.node.directory, this.value('shared-config-state-file') || 'shared-config.state')
  }

  /** Null without `shared-config`, and before the first start. */
  get sharedState(): SavedState | null {
    return this.value('shared-config') === 'yes' ? parseState(readChecked(this.statePath)?.text ?? '') : null
  }

  /** Like `defaultRules`, unless a shared change has overruled the file. */
  private get rulesInForce(): Line | undefined {
    const { entries = [], edits = [], unedited = [] } = this.sharedState ?? {}
    const isDefault = (topic: Topic) => keyOf(topic) === 'user default'
    const isEdited = edits.some(isDefault) || new Map(unedited).get('user default')?.includes(NEW_PASSWORDS)
    const changed = isEdited ? undefined : entries.find(isDefault)
    return parsed(changed?.value ?? '', texts) ?? this.defaultRules
  }

  /** That of the servers to each other, if they have a user for it that may do everything. */
  get nodeLogin(): Login | undefined {
    return this.value('masteruser') === NODE_USER
      ? { user: NODE_USER, password: this.value('masterauth') }
      : undefined
  }

  /** A client needs no password. */
  get isOpen(): boolean {
    const rules = this.rulesInForce
    return rules === undefined
      ? this.value('requirepass') === ''
      : rules.includes('on') && rules.includes('nopass')
  }

  /** The logins that the file holds in clear for clients of this node. */
  private get ownLogins(): Login[] {
    const declared = this.users.flatMap(([, name = '', ...rules]) =>
      rules
        .filter(rule => rule.startsWith('>'))
        .map(rule => ({ user: utf8(name), password: utf8(rule.slice(1)) })),
    )
    return [{ user: '', password: this.value('requirepass') }, ...declared]
  }

  /** What may let a client in, the most promising first: its own logins, then those that its peers use. */
  logins(peers: readonly Access[]): Login[] {
    const usedBy = (user: string, password: string) =>
      peers.map(peer => ({ user: peer.value(user), password: peer.value(password) }))
    const lent =
      this.node.kind === 'sentinel'
        ? usedBy('sentinel sentinel-user', 'sentinel sentinel-pass')
        : [...usedBy('sentinel auth-user', 'sentinel auth-pass'), ...usedBy('masteruser', 'masterauth')]
    const ofPeers = peers.filter(({ node }) => node.kind === this.node.kind && this.nodeLogin !== undefined)
    // Only the server that got a shared `requirepass` has it in clear.
    const shared = ofPeers.map(peer => ({ user: '', password: peer.value('requirepass') }))
    const all = [...(this.nodeLogin ? [this.nodeLogin] : []), ...this.ownLogins, ...lent, ...shared]
      .filter(({ password }) => password !== '')
      .map(({ user, password }) => ({ user: user === 'default' ? '' : user, password }))
    return [...new Map(all.map(login => [JSON.stringify(login), login])).values()]
  }

  /** The password of the user `default`, if it has one and a file holds it in clear. */
  password(peers: readonly Access[]): string | undefined {
    if (this.isOpen) return undefined
    const rules = this.rulesInForce
    const fits = (password: string) =>
      rules === undefined ||
      (rules.includes('on') &&
        (rules.includes(hashRule(password)) || rules.includes(`>${fromUtf8(password)}`)))
    return this.logins(peers).find(({ user, password }) => user === '' && fits(password))?.password
  }
}

export function accessOf(nodes: readonly Node[]): Access[] {
  return nodes.map(node => new Access(node))
}
