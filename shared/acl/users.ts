/**
 * The users and roles of a process. A changed user is replaced as a whole, after all its new rules were
 * parsed, so a half-applied change is never visible.
 */
import type { CommandTable } from '../command/table.ts'
import { AclLog } from './acl-log.ts'
import { headOf, isRoleKey, NO_SUCH_ROLE, refuseRoleName, roleKey } from './roles.ts'
import { User } from './user.ts'
import { readUserLines } from './user-lines.ts'
import { isOneWord, joinSelectors } from './words.ts'

export const DEFAULT_USER = 'default'

export class Users {
  readonly log: AclLog
  /** acl-pubsub-default: whether a new user may use every channel. */
  allChannels: boolean
  /** How many databases there are. */
  databases: number
  private byName: ReadonlyMap<string, User>
  private readonly make: (name: string) => User

  /** Rules use the original names of commands, even if these are renamed later. */
  constructor(commands: CommandTable, log = new AclLog()) {
    const names = new Map([...commands.entries()].map(entry => [entry.name, entry]))
    const defaults = { names, allChannels: () => this.allChannels, databases: () => this.databases }
    this.log = log
    this.allChannels = false
    this.databases = 16
    this.make = name => new User(name, defaults)
    this.byName = new Map([[DEFAULT_USER, this.openUser()]])
  }

  /** The initial `default`: may do everything, without a password. */
  private openUser(): User {
    const user = this.make(DEFAULT_USER)
    for (const rule of ['on', 'nopass', '~*', '&*', '+@all']) user.apply(rule)
    return user
  }

  get default(): User {
    return this.byName.get(DEFAULT_USER)!
  }

  /** Whether new connections have to authenticate. */
  get passwordNeeded(): boolean {
    const { noPassword, enabled } = this.default
    return !noPassword || !enabled
  }

  /** Never a role. */
  get(name: string): User | undefined {
    const user = this.byName.get(name)
    return user?.isRole ? undefined : user
  }

  /** Sorted by the bytes of their names. */
  all(): User[] {
    return this.sorted(false)
  }

  roles(): User[] {
    return this.sorted(true)
  }

  private sorted(areRoles: boolean): User[] {
    const some = [...this.byName.values()].filter(({ isRole }) => isRole === areRoles)
    return some.sort((a, b) => (a.name < b.name ? -1 : 1))
  }

  /** The current users and roles, for comparison after a change. */
  snapshot(): ReadonlyMap<string, User> {
    return this.byName
  }

  /**
   * Creates or changes a user or role. Returns null, or an error text without its code; then nothing has
   * changed.
   */
  set(name: string, words: readonly string[]): string | null {
    const user = this.edit(name, words)
    if (typeof user === 'string') return user
    this.replace([user])
    return null
  }

  /** What `set` would make of the present user, or its error text. */
  edit(name: string, words: readonly string[]): User | string {
    const present = this.byName.get(name)
    const user = this.draft(name, words, present)
    const isMissing = (role: string): boolean =>
      !present?.roles.includes(role) && !this.byName.has(roleKey(role))
    const missing = typeof user === 'string' ? undefined : user.roles.find(isMissing)
    return missing === undefined ? user : `Error in ACL SETUSER modifier 'role=${missing}': ${NO_SUCH_ROLE}`
  }

  /** The same for `from`, whose roles need not exist. */
  draft(name: string, words: readonly string[], from: User | undefined): User | string {
    const user = from?.copy() ?? this.make(name)
    return (
      applyAll(user, words, `ACL ${user.isRole ? 'SETROLE' : 'SETUSER'} modifier`) ?? user.linked(this.byName)
    )
  }

  /** The user whose `rules()` these are, or an error text. */
  fromRules(name: string, rules: readonly string[]): User | string {
    const refusal = refuseName(name)
    if (refusal !== null) return refusal
    const user = this.make(name)
    for (const rule of rules) {
      const error = user.apply(rule)
      if (error !== null) return error
    }
    return user
  }

  /** Replaces all users; `default` must be among them. */
  restore(snapshot: ReadonlyMap<string, User>): void {
    this.byName = linkRoles(snapshot)
  }

  private replace(users: readonly User[]): void {
    this.restore(new Map([...this.byName, ...users.map((user): [string, User] => [user.name, user])]))
  }

  /** Deletes users; returns how many of them existed. */
  delete(names: readonly string[]): number {
    const left = new Map(this.byName)
    const gone = names.filter(name => left.delete(name)).length
    this.restore(left)
    return gone
  }

  /** requirepass: sets the only password of `default`; '' means that none is needed. */
  requirePassword(password: string): void {
    this.replace([this.withPassword(password)])
  }

  /** What `requirePassword` would make of `default`. */
  withPassword(password: string): User {
    const user = this.default.copy()
    user.apply('resetpass')
    user.apply(password === '' ? 'nopass' : `>${password}`)
    return user
  }

  /**
   * Returns why a line of a configuration is invalid, or null. Its first word is the name, or a role's key.
   */
  refusal(line: readonly string[]): string | null {
    const user = this.read(line)
    return typeof user === 'string' ? user : null
  }

  /** Applies the `user` and `role` lines of a configuration, except for invalid ones. */
  configure(store: { fileLines(name: string): readonly (readonly string[])[] }): void {
    const roles = store.fileLines('role').map(line => line.with(0, roleKey(line[0]!)))
    const lines = [...roles, ...store.fileLines('user')]
    this.replace(lines.map(line => this.read(line)).filter(user => typeof user !== 'string'))
  }

  private read([name = '', ...words]: readonly string[]): User | string {
    const user = this.make(name)
    return refuseName(name) ?? applyAll(user, words, `${headOf(name)[0]} declaration`) ?? user
  }

  /** Replaces all users by those of a file. Returns null, or an error text; then nothing has changed. */
  load(text: string, file: string): string | null {
    const found = readUserLines(text, file, this.make)
    if (typeof found === 'string') return found
    if (!found.has(DEFAULT_USER)) found.set(DEFAULT_USER, this.openUser())
    this.restore(found)
    return null
  }

  /** The roles and then the users; see `User.line`. */
  lines(exact = true): string[] {
    return [...this.roles(), ...this.all()].map(user => user.line(exact))
  }

  /** In the format of an ACL file. */
  text(): string {
    return `${this.lines().join('\n')}\n`
  }
}

/** The same map if every user has its roles as they are there. */
export function linkRoles(all: ReadonlyMap<string, User>): ReadonlyMap<string, User> {
  const linked = [...all].map(([key, user]) => [key, user.linked(all)] as const)
  return linked.every(([key, user]) => user === all.get(key)) ? all : new Map(linked)
}

function refuseName(key: string): string | null {
  if (isRoleKey(key)) return refuseRoleName(headOf(key)[1])
  return isOneWord(key) ? null : 'Spaces not allowed in ACL usernames'
}

/** Applies rules to a user; returns null, or an error text that names the invalid rule. */
function applyAll(user: User, words: readonly string[], where: string): string | null {
  const rules = joinSelectors(words)
  if (!Array.isArray(rules)) {
    return `Unmatched parenthesis in acl selector starting at '${rules.unmatched}'.`
  }
  for (const rule of rules) {
    const error = user.apply(rule)
    if (error !== null) return `Error in ${where} '${rule}': ${error}`
  }
  return null
}
