/** One user: whether it is enabled, its passwords, and its permissions. A role has only the last. */

import { createHash } from 'node:crypto'
import { lowerCase } from '../bytes/ascii.ts'
import { latin1Bytes } from '../bytes/text.ts'
import type { CommandEntry } from '../command/entry.ts'
import type { Args } from '../resp/args.ts'
import type { CommandNames } from './command-rules.ts'
import { BAD_HASH, NO_SUCH_PASSWORD, SYNTAX } from './errors.ts'
import { headOf, isRoleKey, refuseRoleName, roleKey } from './roles.ts'
import { type Denial, Selector } from './selector.ts'

/** The defaults for new users, and for `reset`. */
export interface Defaults {
  readonly names: CommandNames
  /** acl-pubsub-default: whether a new user may use every channel. */
  readonly allChannels: () => boolean
  /** How many databases there are. */
  readonly databases: () => number
}

/** In ascending order of how far the check got. */
const REASONS = ['database', 'command', 'key', 'channel']
const OF_USERS = /^([<>#!]|role=|(on|off|nopass|resetpass|resetroles|(skip-)?sanitize-payload)$)/i

export class User {
  /** For a role, its key. */
  readonly name: string
  readonly isRole: boolean
  enabled = false
  /** Whether any password is accepted. */
  noPassword = false
  private sanitizes = true
  /** SHA-256 in hexadecimal. */
  private passwords: string[] = []
  /** The user's own permissions, then those in parentheses. */
  own: [Selector, ...Selector[]]
  /** The names of its roles. One that does not exist allows nothing. */
  roles: readonly string[] = []
  /** Those roles as `linked` has found them. */
  private found: readonly User[] = []
  private readonly defaults: Defaults

  constructor(name: string, defaults: Defaults) {
    this.name = name
    this.isRole = isRoleKey(name)
    this.defaults = defaults
    this.own = [new Selector(defaults.names, defaults.allChannels())]
  }

  copy(): User {
    const copy = new User(this.name, this.defaults)
    copy.enabled = this.enabled
    copy.noPassword = this.noPassword
    copy.sanitizes = this.sanitizes
    copy.passwords = [...this.passwords]
    copy.roles = this.roles
    copy.found = this.found
    const [root, ...others] = this.own
    const { names } = this.defaults
    copy.own = [root.copy(names), ...others.map(selector => selector.copy(names))]
    return copy
  }

  /** This user with its roles as they are among `all`. It is a new object if that changes anything. */
  linked(all: ReadonlyMap<string, User>): User {
    const found = this.roles.flatMap(name => all.get(roleKey(name)) ?? [])
    if (found.length === this.found.length && found.every((role, i) => role === this.found[i])) return this
    const copy = this.copy()
    copy.found = found
    return copy
  }

  /** Its own and those of its roles. */
  get selectors(): readonly Selector[] {
    return this.found.length === 0 ? this.own : this.own.concat(...this.found.map(({ own }) => own))
  }

  /** Whether the user may do everything, so that no checks are necessary. */
  get unlimited(): boolean {
    return this.own[0].unlimited || this.found.some(role => role.unlimited)
  }

  /** Applies one rule, or a whole selector in parentheses; returns an error text, or null. */
  apply(rule: string): string | null {
    if (rule === '') return null
    if (this.isRole && OF_USERS.test(rule)) return SYNTAX
    switch (lowerCase(rule)) {
      case 'on':
      case 'off':
        this.enabled = rule.length === 2
        return null
      case 'sanitize-payload':
      case 'skip-sanitize-payload':
        this.sanitizes = rule.length === 'sanitize-payload'.length
        return null
      case 'nopass':
      case 'resetpass':
        this.noPassword = lowerCase(rule) === 'nopass'
        this.passwords = []
        return null
      case 'clearselectors':
        this.own = [this.own[0]]
        return null
      case 'resetroles':
        this.roles = []
        return null
      case 'reset':
        this.reset()
        return null
    }
    if ('>#'.includes(rule[0]!)) return this.addPassword(rule)
    if ('<!'.includes(rule[0]!)) return this.removePassword(rule)
    if (rule.startsWith('(') && rule.endsWith(')')) return this.addSelector(rule.slice(1, -1))
    if (/^role=/i.test(rule)) return this.setRoles(rule.slice('role='.length).split(','))
    return this.own[0].apply(rule)
  }

  private setRoles(names: readonly string[]): string | null {
    if (names.some(name => refuseRoleName(name) !== null)) return SYNTAX
    this.roles = [...new Set(names)]
    return null
  }

  private reset(): void {
    const fresh = new User(this.name, this.defaults)
    this.enabled = false
    this.noPassword = false
    this.sanitizes = true
    this.passwords = []
    this.own = fresh.own
    this.roles = []
  }

  private addPassword(rule: string): string | null {
    const hash = rule[0] === '>' ? hashOf(latin1Bytes(rule.slice(1))) : rule.slice(1)
    if (!HASH.test(hash)) return BAD_HASH
    if (!this.passwords.includes(hash)) this.passwords.push(hash)
    this.noPassword = false
    return null
  }

  private removePassword(rule: string): string | null {
    const hash = rule[0] === '<' ? hashOf(latin1Bytes(rule.slice(1))) : rule.slice(1)
    if (!HASH.test(hash)) return BAD_HASH
    const at = this.passwords.indexOf(hash)
    if (at < 0) return NO_SUCH_PASSWORD
    this.passwords.splice(at, 1)
    return null
  }

  private addSelector(rules: string): string | null {
    const selector = new Selector(this.defaults.names, this.defaults.allChannels())
    for (const rule of rules.split(' ')) {
      const error = rule === '' ? null : rule.startsWith('(') ? SYNTAX : selector.apply(rule)
      if (error !== null) return error
    }
    this.own.push(selector)
    return null
  }

  /** Whether the user may log in with this password. */
  admits(password: Uint8Array): boolean {
    return this.admitsHash(hashOf(password))
  }

  admitsHash(given: string): boolean {
    if (!this.enabled) return false
    if (this.noPassword) return true
    let right = false
    for (const hash of this.passwords) right = sameHash(hash, given) || right
    return right
  }

  /**
   * Returns why the user may not run a request in database `db`, or null. If several selectors refuse it,
   * the reason is that of the one that got furthest, as in Redis.
   */
  check(entry: CommandEntry, args: Args, db: number): Denial | null {
    const databases = this.defaults.databases()
    let worst = NO_DATABASE
    for (const selector of this.selectors) {
      const denial = selector.check(entry, args, db, databases)
      if (denial === null) return null
      const further = REASONS.indexOf(denial.reason) - REASONS.indexOf(worst.reason)
      if (further > 0 || (further === 0 && denial.at > worst.at)) worst = denial
    }
    return worst
  }

  /** Whether one of its selectors allows that command with any arguments. */
  mayRun(name: string): boolean {
    return this.selectors.some(({ commands }) => commands.allowsNamed(name))
  }

  /** Those that allow a request in database `db`. */
  selectorsFor(entry: CommandEntry, args: Args, db: number): Selector[] {
    const databases = this.defaults.databases()
    return this.selectors.filter(selector => selector.check(entry, args, db, databases) === null)
  }

  /** Whether the user may run a request that reads keys it does not name (SORT's BY and GET). */
  readsAllKeys(entry: CommandEntry, args: Args, db: number): boolean {
    return this.selectorsFor(entry, args, db).some(selector => selector.readsAllKeys())
  }

  /** Tests the keys that a request finds for itself in database `db`. Null if it may use them all. */
  allowedKeys(
    entry: CommandEntry,
    args: Args,
    db: number,
    to: 'read' | 'write',
  ): ((key: Uint8Array) => boolean) | null {
    const selectors = this.selectorsFor(entry, args, db)
    if (to === 'read' && selectors.some(selector => selector.readsAllKeys())) return null
    return key => selectors.some(selector => selector.allowsKeyTo(key, to))
  }

  flags(): string[] {
    const flags = [this.enabled ? 'on' : 'off']
    if (this.noPassword) flags.push('nopass')
    flags.push(this.sanitizes ? 'sanitize-payload' : 'skip-sanitize-payload')
    return flags
  }

  hashes(): readonly string[] {
    return this.passwords
  }

  /** The rules that recreate this user; each selector is one word. */
  rules(exact = true, roles = this.roles): string[] {
    const [root, ...others] = this.own
    const hashes = this.passwords.map(hash => `#${hash}`)
    return [
      ...(this.isRole ? [] : this.flags()),
      ...hashes,
      ...(roles.length === 0 ? [] : [`role=${roles}`]),
      ...root.describe(exact).split(' '),
      ...others.map(selector => `(${selector.describe(exact)})`),
    ]
  }

  /**
   * The user as a line of an ACL file; unless `exact`, of ACL LIST (see `Selector.describeKeys`). One shard
   * may have deleted a role while another assigned it. A file that named such a role would not load.
   */
  line(exact = true): string {
    const existing = this.found.map(({ name }) => headOf(name)[1])
    return [...headOf(this.name), ...this.rules(exact, existing)].join(' ')
  }
}

const NO_DATABASE: Denial = { reason: 'database', at: 0 }
const HASH = /^[0-9a-f]{64}$/

/** The form in which passwords are stored. */
export function hashOf(password: Uint8Array): string {
  return createHash('sha256').update(password).digest('hex')
}

/** Takes the same time whether and wherever the texts differ. */
export function sameHash(a: string, b: string): boolean {
  let difference = a.length ^ b.length
  for (let i = 0; i < a.length; i++) difference |= a.charCodeAt(i) ^ b.charCodeAt(i)
  return difference === 0
}
