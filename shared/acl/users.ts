/**
 * The users of a process. A changed user is replaced as a whole, after all its new rules were parsed, so a
 * half-applied change is never visible.
 */
import type { CommandTable } from '../command/table.ts'
import { AclLog } from './acl-log.ts'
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

  get(name: string): User | undefined {
    return this.byName.get(name)
  }

  /** Sorted by the bytes of their names. */
  all(): User[] {
    return [...this.byName.values()].sort((a, b) => (a.name < b.name ? -1 : 1))
  }

  /** The current users, for comparison after a change. */
  snapshot(): ReadonlyMap<string, User> {
    return this.byName
  }

  /** Creates or changes a user. Returns null, or an error text without its code; then nothing has changed. */
  set(name: string, words: readonly string[]): string | null {
    const user = this.draft(name, words, this.byName.get(name))
    if (typeof user === 'string') return user
    this.replace([user])
    return null
  }

  /** What `set` would make of `from`, or its error text. */
  draft(name: string, words: readonly string[], from: User | undefined): User | string {
    const user = from?.copy() ?? this.make(name)
    return applyAll(user, words, 'ACL SETUSER modifier') ?? user
  }

  /** The user whose `rules()` these are, or an error text. */
  fromRules(name: string, rules: readonly string[]): User | string {
    if (!isOneWord(name)) return 'Spaces not allowed in ACL usernames'
    const user = this.make(name)
    for (const rule of rules) {
      const error = user.apply(rule)
      if (error !== null) return error
    }
    return user
  }

  /** Replaces all users; `default` must be among them. */
  restore(snapshot: ReadonlyMap<string, User>): void {
    this.byName = snapshot
  }

  private replace(users: readonly User[]): void {
    this.byName = new Map([...this.byName, ...users.map((user): [string, User] => [user.name, user])])
  }

  /** Deletes users; returns how many of them existed. */
  delete(names: readonly string[]): number {
    const left = new Map(this.byName)
    const gone = names.filter(name => left.delete(name)).length
    this.byName = left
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

  /** Returns why a `user` line of a configuration, given as words, is invalid; or null. */
  refusal(line: readonly string[]): string | null {
    const user = this.read(line)
    return typeof user === 'string' ? user : null
  }

  /** Applies the `user` lines of a configuration, which must be valid. */
  configure(lines: readonly (readonly string[])[]): void {
    this.replace(lines.map(line => this.read(line)).filter(user => typeof user !== 'string'))
  }

  private read([name = '', ...words]: readonly string[]): User | string {
    if (!isOneWord(name)) return 'Spaces not allowed in ACL usernames'
    const user = this.make(name)
    return applyAll(user, words, 'user declaration') ?? user
  }

  /** Replaces all users by those of a file. Returns null, or an error text; then nothing has changed. */
  load(text: string, file: string): string | null {
    const found = readUserLines(text, file, this.make)
    if (typeof found === 'string') return found
    if (!found.has(DEFAULT_USER)) found.set(DEFAULT_USER, this.openUser())
    this.byName = found
    return null
  }

  /** All users in the format of an ACL file. */
  text(): string {
    return this.all()
      .map(user => `${user.line()}\n`)
      .join('')
  }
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
