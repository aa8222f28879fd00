/**
 * The commands that a user may run: initially all or none, then changed by rules, in the order in which they
 * were given. The rules are stored as written, because ACL LIST and ACL files repeat them.
 */
import { lowerCase } from '../bytes/ascii.ts'
import { categoryBit } from '../command/categories.ts'
import type { CommandEntry } from '../command/entry.ts'
import type { Args } from '../resp/args.ts'
import { ABSENT_CATEGORY, isAbsent } from './absent-commands.ts'
import { ARGUMENT_OF_SUBCOMMAND, SYNTAX, UNKNOWN_COMMAND } from './errors.ts'
import { isOneWord } from './words.ts'

/** The commands of a process by full name in lower case; renaming does not affect them. */
export type CommandNames = ReadonlyMap<string, CommandEntry>

export class CommandRules {
  private readonly names: CommandNames
  /** Whether all commands were allowed initially. */
  private all = false
  private allowed = new Set<CommandEntry>()
  /** In order, without the initial `+@all` or `-@all`. */
  private rules: string[] = []
  /** Lower-case first arguments with which an otherwise forbidden command may be run. */
  private firstArguments = new Map<CommandEntry, Set<string>>()

  constructor(names: CommandNames) {
    this.names = names
  }

  copy(): CommandRules {
    const copy = new CommandRules(this.names)
    copy.all = this.all
    copy.allowed = new Set(this.allowed)
    copy.rules = [...this.rules]
    copy.firstArguments = new Map([...this.firstArguments].map(([entry, words]) => [entry, new Set(words)]))
    return copy
  }

  /** Whether every command is allowed. */
  get unlimited(): boolean {
    return this.all && this.rules.length === 0
  }

  /** `+@all` and `-@all`. */
  reset(all: boolean): void {
    this.all = all
    this.allowed = new Set(all ? this.names.values() : [])
    this.rules = []
    this.firstArguments.clear()
  }

  /** Adds `+get`, `-@admin`, `+config|get` or `+select|0`; returns an error text, or null. */
  add(rule: string): string | null {
    const allow = rule.startsWith('+')
    const name = lowerCase(rule.slice(1))
    const entry = this.names.get(name)
    if (entry !== undefined || isAbsent(name)) {
      if (entry !== undefined) this.change(entry, allow)
      this.remember(name, allow)
      return null
    }
    if (name.startsWith('@')) return this.addCategory(name, allow)
    return allow && name.includes('|') ? this.addFirstArgument(name) : UNKNOWN_COMMAND
  }

  private addCategory(category: string, allow: boolean): string | null {
    const bit = categoryBit(category)
    if (bit === 0 && category !== ABSENT_CATEGORY) return UNKNOWN_COMMAND
    for (const entry of this.names.values()) {
      if ((entry.categoryBits & bit) !== 0) this.change(entry, allow)
    }
    this.remember(category, allow)
    return null
  }

  private addFirstArgument(name: string): string | null {
    const at = name.lastIndexOf('|')
    const entry = this.names.get(name.slice(0, at))
    if (entry === undefined || entry.subcommands !== null) return UNKNOWN_COMMAND
    if (entry.parent !== null) return ARGUMENT_OF_SUBCOMMAND
    if (at === name.length - 1 || !isOneWord(name)) return SYNTAX
    const words = this.firstArguments.get(entry)
    if (words === undefined) this.firstArguments.set(entry, new Set([name.slice(at + 1)]))
    else words.add(name.slice(at + 1))
    this.remember(name, true)
    return null
  }

  /** A rule for a container applies to its subcommands, too. */
  private change(entry: CommandEntry, allow: boolean): void {
    if (allow) this.allowed.add(entry)
    else this.allowed.delete(entry)
    if (entry.subcommands !== null) for (const sub of entry.subcommands.values()) this.change(sub, allow)
    this.firstArguments.delete(entry)
  }

  /** A new rule replaces older ones for the same command, or for a part of it. */
  private remember(name: string, allow: boolean): void {
    this.rules = this.rules.filter(rule => {
      const older = rule.slice(1)
      return older !== name && !older.startsWith(`${name}|`)
    })
    this.rules.push(`${allow ? '+' : '-'}${name}`)
  }

  allow(entry: CommandEntry, args: Args): boolean {
    if (this.allowed.has(entry)) return true
    const words = this.firstArguments.get(entry)
    return words !== undefined && args.argc >= 2 && words.has(lowerCase(args.text(1)))
  }

  /** Whether a command is allowed with any arguments; false for a name that this process does not have. */
  allowsNamed(name: string): boolean {
    const entry = this.names.get(name)
    return entry !== undefined && this.allowed.has(entry)
  }

  /** The rules that recreate this object. */
  describe(): string {
    return [this.all ? '+@all' : '-@all', ...this.rules].join(' ')
  }
}
