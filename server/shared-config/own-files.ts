/**
 * What this server's configuration says about the shared topics, and which of them a person has edited. What
 * CONFIG REWRITE and ACL SAVE write is no edit, and neither is putting back what they have replaced.
 */
import { DEFAULT_USER } from '../../shared/acl/users.ts'
import { DIGITS } from '../catalog/stamp.ts'
import { directives } from '../config/table.ts'
import type { Server } from '../engine/server.ts'
import { type Entry, type Fact, keyOf, type SharedKind, type Topic, topicOf } from './entry.ts'
import { digestOf, userOf, valueOfUser, valuesInForce } from './in-force.ts'
import { passwordEditOf, rightsOf } from './password-edit.ts'
import { NEW_PASSWORDS, type SavedState } from './state-file.ts'

/** Stands for a directive's default, so that a release with another default has edited nothing. */
export const USUAL = '(default)'
const HALF = DIGITS / 2

export class OwnFiles {
  /** The kinds of which a rewrite has put a change into the files that was then undone. */
  readonly outdated = new Set<SharedKind>()
  private readonly server: Server
  private atStart = new Map<string, string>()
  /** What a person last wrote, and then what was last read if that differs. A rewrite keeps these. */
  private readonly lasting = new Map<string, string[]>()
  /** The values that the next start may find without an edit: the lasting ones, then rewritten ones. */
  private unedited = new Map<string, readonly string[]>()
  private allChannels = false

  constructor(server: Server) {
    this.server = server
  }

  /** When only the files are in force. Returns the edits since the state was saved. */
  read(saved: SavedState | null): Fact[] {
    const { allChannels } = this.server.host.users
    this.atStart = valuesInForce(this.server)
    this.unedited = new Map(saved?.unedited)
    if (saved?.allChannels === !allChannels) this.followChannelDefault()
    const edits = this.take(['setting', 'user'], this.atStart, allChannels)
    return saved === null ? [] : edits
  }

  /** The files were read, and have these values for all topics of these kinds. Returns the edits. */
  take(kinds: readonly SharedKind[], values: ReadonlyMap<string, string>, allChannels: boolean): Fact[] {
    const edits: Fact[] = []
    this.allChannels = allChannels
    for (const key of new Set([...values.keys(), ...this.unedited.keys()])) {
      const topic = topicOf<SharedKind>(key)
      if (!kinds.includes(topic.kind)) continue
      const isUser = topic.kind === 'user'
      // Another release shares other directives.
      if (!isUser && !values.has(key)) {
        this.unedited.delete(key)
        continue
      }
      const value = values.get(key) ?? ''
      const now = this.normal(topic, value)
      const known = (this.unedited.get(key) ?? [isUser ? '' : now]).map(each => this.normal(topic, each))
      const isEdited = !known.includes(now) || known.includes(NEW_PASSWORDS)
      if (isEdited) edits.push(editOf(topic, value, known.map(rightsOf).includes(rightsOf(now))))
      const left = isEdited || known[0] === now ? [now] : [known[0]!, now]
      this.lasting.set(key, left)
      if (isUser && left.join() === '') this.unedited.delete(key)
      else this.unedited.set(key, left)
    }
    return edits
  }

  /** Under another `acl-pubsub-default` the same lines make other users. */
  private followChannelDefault(): void {
    const { host, store } = this.server
    const { users } = host
    const present = users.snapshot()
    users.allChannels = !users.allChannels
    users.configure(store)
    host.userFile()?.load()
    const former = valuesInForce(this.server)
    users.allChannels = !users.allChannels
    users.restore(present)
    for (const [key, now] of this.atStart) {
      const known = this.unedited.get(key)?.map(value => (value === former.get(key) ? now : value))
      if (known !== undefined) this.unedited.set(key, known)
    }
  }

  value(topic: Topic): string {
    return this.atStart.get(keyOf(topic)) ?? ''
  }

  /** No entry is left of this one's topic. Sentinels have a deposed primary rewrite its file just before. */
  undo(entry: Entry): void {
    const key = keyOf(entry)
    const [written, ...rewritten] = this.unedited.get(key) ?? []
    if (rewritten.length === 0) return
    // This process may have started from the rewritten file. The password stays then: a site that has
    // become a standby may have rotated it to that of the other site's files.
    if (entry.name !== DEFAULT_USER && this.editSince(entry, entry.basis) !== null)
      this.atStart.set(key, written === USUAL ? defaultOf(entry.name)! : written!)
    this.outdated.add(entry.kind)
  }

  /** Half of it stands for the whole value, and half for a user's rules other than passwords. */
  basis(topic: Topic): string {
    if (topic.kind === 'script') return ''
    const value = this.normal(topic, this.value(topic))
    return digestOf(value).slice(0, HALF) + digestOf(rightsOf(value)).slice(HALF)
  }

  /** The edit that leads from files with that basis to ours, or null. */
  editSince(topic: Topic, basis: string): Fact | null {
    const own = this.basis(topic)
    if (basis.startsWith(own.slice(0, HALF))) return null
    return editOf(topic, this.value(topic), basis.endsWith(own.slice(HALF)))
  }

  saved(): Pick<SavedState, 'unedited' | 'allChannels'> {
    return { unedited: [...this.unedited], allChannels: this.allChannels }
  }

  /**
   * A file is about to have these values for all topics of these kinds. Returns what to call when it has, or
   * null if that changes nothing.
   */
  expect(kinds: readonly SharedKind[], values: ReadonlyMap<string, string>): (() => void) | null {
    const next = new Map<string, string[]>()
    for (const key of new Set([...values.keys(), ...this.unedited.keys()])) {
      const topic = topicOf<SharedKind>(key)
      if (!kinds.includes(topic.kind)) continue
      const value = this.normal(topic, values.get(key) ?? '')
      const known = this.unedited.get(key) ?? ['']
      const left = [...new Set([...(this.lasting.get(key) ?? ['']), value])]
      if (known.length === left.length && known.includes(value)) continue
      this.unedited.set(key, [...new Set([...known, value])])
      next.set(key, left)
    }
    if (next.size === 0) return null
    return () => {
      for (const [key, left] of next) this.unedited.set(key, left)
    }
  }

  private normal({ kind, name }: Topic, value: string): string {
    if (kind === 'setting') return value === defaultOf(name) ? USUAL : value
    const user = userOf(this.server.host.users, name, value)
    return typeof user === 'string' ? value : valueOfUser(user)
  }
}

function defaultOf(name: string): string | undefined {
  return directives.find(each => each.name === name)?.initial.join(' ')
}

function editOf(topic: Topic, value: string, hasSameRights: boolean): Fact {
  const isOfPasswords = topic.kind === 'user' && value !== '' && hasSameRights
  return { ...topic, value: isOfPasswords ? passwordEditOf(value) : value }
}
