/**
 * One set of permissions: commands, keys, channels and databases that belong together. A user has one, and
 * may have more in parentheses; a request is allowed if a single one of them allows all of it.
 */

import { lowerCase, trimEnd, upperCase } from '../bytes/ascii.ts'
import { matchGlob } from '../bytes/glob.ts'
import { latin1Bytes } from '../bytes/text.ts'
import { type CommandEntry, flagBit } from '../command/entry.ts'
import { FoundKeys, keyBit } from '../command/found-keys.ts'
import type { Args } from '../resp/args.ts'
import { type CommandNames, CommandRules } from './command-rules.ts'
import { DatabaseList } from './database-rules.ts'
import { AFTER_ALL_CHANNELS, AFTER_ALL_KEYS, SYNTAX } from './errors.ts'
import { isOneWord } from './words.ts'

const READ = 1
const WRITE = 2

interface KeyPattern {
  readonly glob: Uint8Array
  readonly text: string
  readonly access: number
}

/** The reason why a request is refused, and the argument that caused it. */
export interface Denial {
  readonly reason: 'database' | 'command' | 'key' | 'channel'
  readonly at: number
}

/** Commands whose arguments are channels: the first and the last of them, and whether they are patterns. */
const CHANNELS: Readonly<Record<string, { first: number; last: number; patterns: boolean }>> = {
  publish: { first: 1, last: 1, patterns: false },
  spublish: { first: 1, last: 1, patterns: false },
  subscribe: { first: 1, last: Infinity, patterns: false },
  ssubscribe: { first: 1, last: Infinity, patterns: false },
  psubscribe: { first: 1, last: Infinity, patterns: true },
  'pubsub|numsub': { first: 2, last: Infinity, patterns: false },
  'pubsub|shardnumsub': { first: 2, last: Infinity, patterns: false },
}

export class Selector {
  commands: CommandRules
  private allKeys = false
  private keys: KeyPattern[] = []
  allChannels: boolean
  /** Patterns in latin1. */
  channels: string[] = []
  /** Null: all of them. */
  databases: DatabaseList | null = null

  constructor(names: CommandNames, allChannels: boolean) {
    this.commands = new CommandRules(names)
    this.allChannels = allChannels
  }

  copy(names: CommandNames): Selector {
    const copy = new Selector(names, this.allChannels)
    copy.commands = this.commands.copy()
    copy.allKeys = this.allKeys
    copy.keys = [...this.keys]
    copy.channels = [...this.channels]
    copy.databases = this.databases
    return copy
  }

  get unlimited(): boolean {
    return this.commands.unlimited && this.allKeys && this.allChannels && this.databases === null
  }

  /** Applies one rule about commands, keys, channels or databases; returns an error text, or null. */
  apply(rule: string): string | null {
    switch (lowerCase(rule)) {
      case 'allkeys':
      case '~*':
        return this.setKeys(true)
      case 'resetkeys':
        return this.setKeys(false)
      case 'allchannels':
      case '&*':
        return this.setChannels(true)
      case 'resetchannels':
        return this.setChannels(false)
      case 'alldbs':
        return this.setDatabases(null)
      case 'resetdbs':
        return this.setDatabases(new DatabaseList([]))
      case 'allcommands':
      case '+@all':
        this.commands.reset(true)
        return null
      case 'nocommands':
      case '-@all':
        this.commands.reset(false)
        return null
    }
    if (lowerCase(rule).startsWith('db=')) return this.setDatabases(DatabaseList.parse(rule.slice(3)))
    const first = rule[0]
    if (first === '~' || first === '%') return this.addKeys(rule)
    if (first === '&') return this.addChannel(rule.slice(1))
    return first === '+' || first === '-' ? this.commands.add(rule) : SYNTAX
  }

  private setKeys(all: boolean): null {
    this.allKeys = all
    this.keys = []
    return null
  }

  private setChannels(all: boolean): null {
    this.allChannels = all
    this.channels = []
    return null
  }

  private setDatabases(list: DatabaseList | string | null): string | null {
    if (typeof list === 'string') return list
    this.databases = list
    return null
  }

  /** `~pattern`, or `%R~pattern`, `%W~pattern`, `%RW~pattern`. */
  private addKeys(rule: string): string | null {
    if (this.allKeys) return AFTER_ALL_KEYS
    const found = /^(?:~|%(r|w|rw|wr)(?:~|$))/i.exec(rule)
    if (found === null) return SYNTAX
    const letters = upperCase(found[1] ?? 'RW')
    const text = rule.slice(found[0].length)
    if (!isOneWord(text)) return SYNTAX
    const access = (letters.includes('R') ? READ : 0) | (letters.includes('W') ? WRITE : 0)
    const at = this.keys.findIndex(pattern => pattern.text === text)
    const old = this.keys[at]
    const pattern = { glob: latin1Bytes(text), text, access: access | (old?.access ?? 0) }
    if (old === undefined) this.keys.push(pattern)
    else this.keys[at] = pattern
    return null
  }

  private addChannel(pattern: string): string | null {
    if (this.allChannels) return AFTER_ALL_CHANNELS
    if (!isOneWord(pattern)) return SYNTAX
    if (!this.channels.includes(pattern)) this.channels.push(pattern)
    return null
  }

  /** Returns why this set does not allow a request in database `db` of `databases`, or null. */
  check(entry: CommandEntry, args: Args, db: number, databases: number): Denial | null {
    const refused = this.databases?.refuses(entry, args, db, databases) ?? -1
    if (refused >= 0) return { reason: 'database', at: refused }
    if ((entry.flags & flagBit.no_auth) === 0 && !this.commands.allow(entry, args)) {
      return { reason: 'command', at: 0 }
    }
    if (!this.allKeys) {
      entry.keys.find(args, found)
      for (let i = 0; i < found.count; i++) {
        const at = found.at[i]!
        if (!this.allowsKey(args.buf, args.off[at]!, args.len[at]!, accessOf(found.use[i]!)))
          return { reason: 'key', at }
      }
    }
    const channels = this.allChannels ? undefined : CHANNELS[entry.name]
    if (channels === undefined) return null
    const end = Math.min(args.argc, channels.last + 1)
    for (let at = channels.first; at < end; at++) {
      if (!allowsChannel(this.channels, args.text(at), channels.patterns)) return { reason: 'channel', at }
    }
    return null
  }

  private allowsKey(buf: Uint8Array, off: number, len: number, wanted: number): boolean {
    for (const { access, glob } of this.keys) {
      if ((access & wanted) !== wanted) continue
      if (matchGlob(glob, 0, glob.length, buf, off, len, false)) return true
    }
    return false
  }

  allowsKeyTo(key: Uint8Array, to: 'read' | 'write'): boolean {
    return this.allKeys || this.allowsKey(key, 0, key.length, to === 'read' ? READ : WRITE)
  }

  /**
   * Whether one pattern allows every key that begins with `prefix`: it fits the prefix, and ends in a star.
   */
  allowsAllKeysWith(prefix: string, to: 'read' | 'write'): boolean {
    const wanted = to === 'read' ? READ : WRITE
    // The longer text tells a final star from one that is escaped, or inside brackets.
    const texts = [latin1Bytes(prefix), latin1Bytes(`${prefix}\0\0`)]
    const covers = ({ access, glob, text }: KeyPattern): boolean =>
      (access & wanted) !== 0 &&
      (text === '*' || (text.endsWith('*') && texts.every(each => matches(glob, each))))
    return this.allKeys || this.keys.some(covers)
  }

  /**
   * False only if no key that begins with `prefix` may be read. It looks at a pattern up to its first
   * wildcard.
   */
  mayReadKeysWith(prefix: string): boolean {
    const overlaps = ({ access, text }: KeyPattern): boolean => {
      const head = /^[^*?[\\]*/.exec(text)![0]
      return (access & READ) !== 0 && (head.startsWith(prefix) || (head !== text && prefix.startsWith(head)))
    }
    return this.allKeys || this.keys.some(overlaps)
  }

  /** Whether every key may be read, whatever its name. */
  readsAllKeys(): boolean {
    return this.allKeys || this.keys.some(({ access, text }) => (access & READ) !== 0 && text === '*')
  }

  /** @param exact Redis shows the pattern `%RW~*` as `~*`, after which it would read no other pattern */
  describeKeys(exact = false): string {
    if (this.allKeys) return '~*'
    const rules = this.keys.map(({ text, access }) => `${PREFIXES[access]!}~${text}`)
    return rules.map(rule => (exact && rule === '~*' ? '%RW~*' : rule)).join(' ')
  }

  describeChannels(): string {
    return this.allChannels ? '&*' : this.channels.map(channel => `&${channel}`).join(' ')
  }

  describeDatabases(): string {
    return this.databases?.describe() ?? 'alldbs'
  }

  /** The rules that recreate this object. `alldbs` is left out: it is the default, and Redis refuses it. */
  describe(exact = false): string {
    const channels = this.allChannels ? '&*' : trimEnd(`resetchannels ${this.describeChannels()}`)
    const databases = this.databases === null ? '' : this.describeDatabases() || 'resetdbs'
    return [this.describeKeys(exact), channels, databases, this.commands.describe()]
      .filter(part => part !== '')
      .join(' ')
  }
}

/** Indexed by access. */
const PREFIXES = ['', '%R', '%W', '']

const found = new FoundKeys()
const WRITES = keyBit.insert | keyBit.delete | keyBit.update

function accessOf(use: number): number {
  return ((use & keyBit.access) === 0 ? 0 : READ) | ((use & WRITES) === 0 ? 0 : WRITE)
}

/**
 * Whether one of the patterns allows a channel; a subscription to a pattern requires exactly that pattern.
 */
export function allowsChannel(patterns: readonly string[], channel: string, isPattern: boolean): boolean {
  if (isPattern) return patterns.includes(channel)
  const bytes = latin1Bytes(channel)
  return patterns.some(pattern => matches(latin1Bytes(pattern), bytes))
}

function matches(glob: Uint8Array, text: Uint8Array): boolean {
  return matchGlob(glob, 0, glob.length, text, 0, text.length, false)
}
