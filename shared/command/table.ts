/** The commands of a process, found by the bytes of their name without creating a string. */
import { lowerCase } from '../bytes/ascii.ts'
import type { Args } from '../resp/args.ts'
import type { Command } from './command.ts'
import { CommandEntry } from './entry.ts'

const SLOTS = 2048
/** The recently found names that are cached: their greatest length, and how many there are. */
const NAME_KEPT = 32
const KEPT = 64

/** A name as it was spelled, and its entry. */
class Spelling {
  readonly bytes: Uint8Array = Buffer.alloc(NAME_KEPT)
  length = -1
  entry: CommandEntry | null = null
}

export class CommandTable {
  /** By lower-case name; without subcommands. */
  readonly byName: Map<string, CommandEntry>
  private readonly slots: (CommandEntry | null)[]
  private readonly names: string[]
  /** Recently found names: clients and scripts repeat a few commands. */
  private readonly spellings: Spelling[]
  private listed: readonly CommandEntry[] | null = null

  // biome-ignore lint/suspicious/noExplicitAny: the context type is the caller's affair.
  constructor(commands: Iterable<Command<any>>) {
    this.byName = new Map()
    this.slots = new Array<CommandEntry | null>(SLOTS).fill(null)
    this.names = new Array<string>(SLOTS).fill('')
    this.spellings = Array.from({ length: KEPT }, () => new Spelling())
    for (const definition of commands)
      this.add(new CommandEntry(definition, null), lowerCase(definition.name))
  }

  /** The command that argument 0 names, ignoring case, or null. Does not look for subcommands. */
  find(args: Args): CommandEntry | null {
    const buf = args.buf
    const off = args.off[0]!
    const len = args.len[0]!
    const spelling = this.spellings[(len * 5 + buf[off]! * 7 + buf[off + len - 1]!) & (KEPT - 1)]!
    const { bytes } = spelling
    let same = len === spelling.length ? 0 : -1
    while (same >= 0 && same < len) same = buf[off + same] === bytes[same] ? same + 1 : -1
    if (same >= 0) return spelling.entry
    const entry = this.search(buf, off, len)
    if (entry !== null && len <= NAME_KEPT) {
      for (let i = 0; i < len; i++) bytes[i] = buf[off + i]!
      spelling.length = len
      spelling.entry = entry
    }
    return entry
  }

  private search(buf: Uint8Array, off: number, len: number): CommandEntry | null {
    let slot = len
    for (let i = 0; i < len; i++) slot = (slot * 31 + (buf[off + i]! | 32)) & 0xffff
    slot &= SLOTS - 1
    for (;;) {
      const entry = this.slots[slot]!
      if (entry === null) return null
      if (sameName(this.names[slot]!, buf, off, len)) return entry
      slot = (slot + 1) & (SLOTS - 1)
    }
  }

  /** The entry for a full name in lower case, `config|get` or `get`. */
  get(name: string): CommandEntry | undefined {
    if (!name.includes('|')) return this.byName.get(name)
    const [container = '', sub = '', ...more] = name.split('|')
    const entry = this.byName.get(container)
    if (more.length > 0) return undefined
    return entry?.subcommands?.get(sub)
  }

  /** All entries, containers before their subcommands: the same array until a command is renamed. */
  entries(): readonly CommandEntry[] {
    this.listed ??= [...this.byName.values()].flatMap(entry => [
      entry,
      ...(entry.subcommands?.values() ?? []),
    ])
    return this.listed
  }

  /** Gives the command another name (rename-command); an empty name removes it. */
  rename(from: string, to: string): boolean {
    const entry = this.byName.get(lowerCase(from))
    if (entry === undefined) return false
    if (to !== '' && this.byName.has(lowerCase(to))) return false
    const names = [...this.byName].filter(([, e]) => e !== entry)
    this.byName.clear()
    this.listed = null
    this.slots.fill(null)
    for (const spelling of this.spellings) spelling.length = -1
    for (const [name, e] of names) this.add(e, name)
    if (to !== '') this.add(entry, lowerCase(to))
    return true
  }

  private add(entry: CommandEntry, name: string): void {
    this.byName.set(name, entry)
    let slot = name.length
    for (let i = 0; i < name.length; i++) slot = (slot * 31 + (name.charCodeAt(i) | 32)) & 0xffff
    slot &= SLOTS - 1
    while (this.slots[slot] !== null) slot = (slot + 1) & (SLOTS - 1)
    this.slots[slot] = entry
    this.names[slot] = name
  }
}

function sameName(name: string, buf: Uint8Array, off: number, len: number): boolean {
  if (name.length !== len) return false
  for (let i = 0; i < len; i++) {
    let c = buf[off + i]!
    if (c >= 65 && c <= 90) c += 32
    if (c !== name.charCodeAt(i)) return false
  }
  return true
}
