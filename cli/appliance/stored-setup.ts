/* The directives and users with which a stopped appliance would start: its files, and the shared changes. */

import { Setup } from '../../server/config/setup.ts'
import { type Entry, keyOf } from '../../server/shared-config/entry.ts'
import { USUAL } from '../../server/shared-config/own-files.ts'
import { isPasswordEdit } from '../../server/shared-config/password-edit.ts'
import type { SavedState } from '../../server/shared-config/state-file.ts'
import type { User } from '../../shared/acl/user.ts'
import { parsed, texts } from '../../shared/replication/schema.ts'
import { type Access, type Line, sharedKeyOf } from '../core/local/access.ts'
import { userWith } from '../jobs/settings/user-change.ts'

export class StoredSetup {
  readonly setup: Setup
  readonly users = new Map<string, User | undefined>()
  private readonly states: readonly SavedState[]
  private readonly files: Setup

  /** @param servers at least one */
  constructor(servers: readonly Access[]) {
    const first = servers[0]!
    this.states = servers.flatMap(({ sharedState }) => sharedState ?? [])
    this.files = new Setup().with(first.lines)
    const changes = this.states
      .flatMap(({ entries, edits }) => [...entries, ...edits])
      .sort((a, b) => (a.stamp < b.stamp ? -1 : 1))
    const unedited = new Map(first.sharedState?.unedited)
    const overrules = (entry: Entry) =>
      unedited
        .get(keyOf(entry))
        ?.some(value => settingOf(entry.name, value) === this.files.text(entry.name)) ?? true
    const settings = changes.filter(entry => entry.kind === 'setting' && overrules(entry))
    this.setup = this.files.with(settings.map(({ name, value }) => [name, value]))
    // Only whether `default` can log in matters here, not with what.
    for (const line of [['user', 'default', 'on', 'nopass', '+@all'], ...first.users])
      this.users.set(line[1]!, this.userOf(line))
    for (const { name, value } of changes.filter(({ kind }) => kind === 'user'))
      this.users.set(name, storedUser(name, value, isPasswordEdit(value) ? this.users.get(name) : undefined))
  }

  userOf([, name = '', ...rules]: Line): User | undefined {
    const user = userWith(name, [this.files.text('acl-pubsub-default')])
    return userWith(name, rules, user)
  }

  /** Whether these lines about one topic say what is in force. */
  has(lines: readonly Line[]): boolean {
    const [name, second = ''] = lines[0]!
    if (name === 'user') return this.users.get(second)?.line() === this.userOf(lines[0]!)?.line()
    return this.setup.with(lines).differences(this.setup).length === 0
  }

  /**
   * For a topic that release 0.3.0 has set, which kept no values: whether these may be the lines of then. A
   * server remembers what a person last wrote about a shared topic; any other may have been rewritten.
   */
  mayHaveHad(lines: readonly Line[]): boolean {
    const line = lines[0]!
    const [name = '', second = ''] = line
    const written = this.states.flatMap(({ unedited }) => new Map(unedited).get(sharedKeyOf(line))?.[0] ?? [])
    if (name === 'user')
      return (
        written.length === 0 ||
        written.some(value => storedUser(second, value)?.line() === this.userOf(line)?.line())
      )
    if (written.length === 0) return !this.files.isFixed(name)
    return written
      .map(value => new Setup().with([[name, settingOf(name, value)]]))
      .some(then => then.with(lines).text(name) === then.text(name))
  }
}

function settingOf(name: string, unedited: string): string {
  return unedited === USUAL ? new Setup().text(name) : unedited
}

function storedUser(name: string, value: string, from?: User): User | undefined {
  const rules = parsed(value, texts)
  return rules === null ? undefined : userWith(name, rules, from)
}
