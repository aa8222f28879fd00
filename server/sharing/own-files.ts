/**
 * What this server's configuration says about the shared topics, and which of them a person has edited. What
 * CONFIG REWRITE and ACL SAVE write is no edit.
 */
import { directives } from '../config/table.ts'
import type { Server } from '../engine/server.ts'
import { keyOf, type SharedKind, type Topic, topicOf } from './entry.ts'
import { digestOf, userOf, valueOfUser, valuesInForce } from './in-force.ts'
import type { SavedState } from './state-file.ts'

/** Stands for a directive's default, so that a release with another default has edited nothing. */
const USUAL = '(default)'

export class OwnFiles {
  private readonly server: Server
  private atStart = new Map<string, string>()
  /** The values that the next start may find without an edit: several while a file is being replaced. */
  private readonly unedited = new Map<string, string[]>()

  constructor(server: Server) {
    this.server = server
  }

  /** When only the files are in force. Returns the topics that differ from the saved ones. */
  read(saved: SavedState['unedited'] | undefined): Topic[] {
    this.atStart = valuesInForce(this.server)
    for (const [key, value] of this.atStart) this.unedited.set(key, [this.normal(topicOf(key), value)])
    if (saved === undefined) return []
    const before = new Map(saved)
    return [...new Set([...this.atStart.keys(), ...before.keys()])].map(topicOf).filter(topic => {
      const key = keyOf(topic)
      // Another release shares other directives.
      if (topic.kind !== 'user' && !(before.has(key) && this.atStart.has(key))) return false
      const now = this.normal(topic, this.value(topic))
      return !(before.get(key) ?? ['']).some(value => this.normal(topic, value) === now)
    })
  }

  value(topic: Topic): string {
    return this.atStart.get(keyOf(topic)) ?? ''
  }

  basis(topic: Topic): string {
    return topic.kind === 'script' ? '' : digestOf(this.normal(topic, this.value(topic)))
  }

  saved(): SavedState['unedited'] {
    return [...this.unedited]
  }

  /**
   * A file is about to have these values for all topics of these kinds. Returns what to call when it has, or
   * null if that changes nothing.
   */
  expect(kinds: readonly SharedKind[], values: ReadonlyMap<string, string>): (() => void) | null {
    const next = new Map<string, string[]>()
    for (const key of new Set([...values.keys(), ...this.unedited.keys()])) {
      const topic = topicOf(key)
      if (!kinds.includes(topic.kind)) continue
      const value = this.normal(topic, values.get(key) ?? '')
      const known = this.unedited.get(key) ?? ['']
      if (known.length === 1 && known[0] === value) continue
      this.unedited.set(key, [...new Set([...known, value])])
      const staysGiven = topic.kind === 'setting' && this.server.store.givenElsewhere(topic.name)
      next.set(key, staysGiven ? [this.normal(topic, this.value(topic)), value] : [value])
    }
    if (next.size === 0) return null
    return () => {
      for (const [key, left] of next) this.unedited.set(key, left)
    }
  }

  private normal({ kind, name }: Topic, value: string): string {
    if (kind === 'setting')
      return value === directives.find(each => each.name === name)?.initial.join(' ') ? USUAL : value
    const user = userOf(this.server.host.users, name, value)
    return typeof user === 'string' ? value : valueOfUser(user)
  }
}
