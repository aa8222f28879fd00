/**
 * One copy of the journal: a bounded set of entries (docs/internals/journal.md). What it keeps depends on the
 * entries and not on their order of arrival, so copies that exchange what they lack become equal.
 */
import { assumed, type Infer, listOf, optional, parsed, record, word } from '../replication/schema.ts'
import { type JournalEntry, journalEntry, KINDS } from './entry.ts'
import { fingerprint } from './fingerprint.ts'

export const KIND_MAX = 200
export const TOPIC_MAX = 25
/** With the fields of later releases. */
const JSON_MAX = 4096

interface Held {
  readonly entry: JournalEntry
  readonly print: string
}

/** Either side of an exchange. A request has a digest, or else entries and the fingerprints that it wants. */
const message = record({
  deployment: word,
  digest: optional(word),
  prints: optional(listOf(word)),
  entries: optional(assumed<readonly unknown[]>(Array.isArray)),
})
type Message = Infer<typeof message>

function byOrder(a: JournalEntry, b: JournalEntry): number {
  return a.order - b.order || (a.id < b.id ? -1 : 1)
}

/** Of two accounts of an event, the one that the webhook has got wins, and then the earlier one. */
function outranks(a: Held, b: Held): boolean {
  const rank = ({ entry }: Held): number => [undefined, 'abandoned', 'delivered'].indexOf(entry.webhook)
  return (rank(a) - rank(b) || b.entry.order - a.entry.order || Number(a.print > b.print)) > 0
}

export class Journal {
  /** The oldest first. */
  entries: readonly JournalEntry[] = []
  /** Gets the entries that are new or have changed. */
  onChange: (entries: readonly JournalEntry[]) => void = () => {}
  private readonly held = new Map<string, Held>()
  readonly deployment: () => string
  private summed: string | null = null

  /** @param deployment returns the `deployment-id`; copies of different ones do not mix */
  constructor(deployment: () => string = () => '') {
    this.deployment = deployment
  }

  get digest(): string {
    return (this.summed ??= fingerprint(this.entries.map(({ id }) => this.held.get(id)!.print).join('')))
  }

  get(id: string): JournalEntry | undefined {
    return this.held.get(id)?.entry
  }

  /** Passes over what is no entry. */
  merge(values: readonly unknown[]): void {
    const taken: JournalEntry[] = []
    for (const entry of values.filter(journalEntry).map(fromStored)) {
      const json = JSON.stringify(entry)
      const [ours, theirs] = [this.held.get(entry.id), { entry, print: fingerprint(json) }]
      // An entry that could not take the webhook's mark would be sent for ever.
      const length = json.length - (entry.webhook ? `,"webhook":"${entry.webhook}"`.length : 0)
      if (length > JSON_MAX || (ours !== undefined && !outranks(theirs, ours))) continue
      this.held.set(entry.id, theirs)
      taken.push(entry)
    }
    if (taken.length === 0) return
    this.cut()
    const kept = taken.filter(entry => this.get(entry.id) === entry)
    if (kept.length > 0) this.onChange(kept)
  }

  private cut(): void {
    const counts = new Map<string, number>()
    const fits = (key: string, most: number): boolean =>
      counts.set(key, (counts.get(key) ?? 0) + 1).get(key)! <= most
    const all = Array.from(this.held.values(), ({ entry }) => entry).sort(byOrder)
    for (const { id, kind, topic } of all.toReversed())
      if (!fits(`${kind} ${topic}`, TOPIC_MAX) || !fits(KINDS.includes(kind) ? kind : '', KIND_MAX))
        this.held.delete(id)
    this.entries = all.filter(({ id }) => this.held.has(id))
    this.summed = null
  }

  /** A request that hands these to another copy. */
  offer(entries: readonly JournalEntry[], prints: readonly string[] = []): string {
    return this.write({ entries, prints })
  }

  /** Null for a text that is no request of this deployment. */
  answer(request: string): string | null {
    const asked = this.read(request)
    if (asked === null) return null
    if (asked.digest !== undefined)
      return this.write(asked.digest === this.digest ? {} : { prints: [...this.prints()] })
    this.merge(asked.entries ?? [])
    return this.write({ entries: this.withPrints(new Set(asked.prints)) })
  }

  /** Yields requests, and takes the `answer` of another copy to each. */
  *exchange(): Generator<string, void, string> {
    const { prints } = this.read(yield this.write({ digest: this.digest })) ?? {}
    if (prints === undefined) return
    const [ours, theirs] = [this.prints(), new Set(prints)]
    const offer = this.offer(this.withPrints(ours.difference(theirs)), [...theirs.difference(ours)])
    this.merge(this.read(yield offer)?.entries ?? [])
  }

  /** For a reader; null if it has seen that digest. */
  listing(seen: string): string | null {
    return seen === this.digest ? null : this.write({ digest: this.digest, entries: this.entries })
  }

  private prints(): Set<string> {
    return new Set(this.held.values().map(({ print }) => print))
  }

  private withPrints(prints: ReadonlySet<string>): JournalEntry[] {
    return this.entries.filter(({ id }) => prints.has(this.held.get(id)!.print))
  }

  /** In ASCII, which is the same as bytes and as text. */
  private write(body: Omit<Message, 'deployment'>): string {
    return JSON.stringify({ deployment: this.deployment(), ...body }).replace(
      /[^ -~]/g,
      character => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
    )
  }

  private read(text: string): Message | null {
    const body = parsed(text, message)
    return body?.deployment === this.deployment() ? body : null
  }
}

/** Of `Journal.listing`; null if the text is none. */
export function readListing(text: string): Pick<Message, 'digest' | 'entries'> | null {
  return parsed(text, message)
}

/** The files of 0.6.0 and 0.7.0 have the state `holds` for some conditions that began. */
function fromStored(entry: JournalEntry): JournalEntry {
  const { condition } = entry
  return String(condition?.state) === 'holds'
    ? { ...entry, condition: { ...condition!, state: 'began' } }
    : entry
}
