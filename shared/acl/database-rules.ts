/**
 * The databases that a selector may use: `alldbs`, `resetdbs` and `db=0,2`, as in Valkey 9.1.
 *
 * Departs from Valkey 9.1.0, where MOVE and COPY need no permission for the database that they read, and
 * COPY's destination is checked only if DB is its first option.
 */
import { categories } from '../command/categories.ts'
import type { CommandEntry } from '../command/entry.ts'
import { parseLoose } from '../config/numbers.ts'
import type { Args } from '../resp/args.ts'
import { DATABASE_RANGE, SYNTAX } from './errors.ts'

/** In place of the selected database: the request reads all of them. */
export const EVERY_DATABASE = -1

const INDEX_MAX = 2n ** 31n - 1n

/** Their commands work on the selected database, and so does every command that has keys. */
const OF_DATA = ['@keyspace', '@read', '@write']
/** These move the keys of slots. */
const OF_SLOTS = ['cluster|migrateslots', 'cluster|cancelslotmigrations']

/** Immutable; `alldbs` needs no such object. */
export class DatabaseList {
  /** In ascending order. */
  private readonly allowed: ReadonlySet<number>

  constructor(indexes: readonly number[]) {
    this.allowed = new Set(indexes.toSorted((a, b) => a - b))
  }

  /** The list of the text after `db=`, or an error text. */
  static parse(text: string): DatabaseList | string {
    const indexes: number[] = []
    for (const part of text.split(',')) {
      const index = part === '' ? null : parseLoose(part)
      if (index === null) return SYNTAX
      if (index < 0n || index > INDEX_MAX) return DATABASE_RANGE
      indexes.push(Number(index))
    }
    return new DatabaseList(indexes)
  }

  /**
   * The argument that names a forbidden database, 0 if the request uses one without naming it, or -1.
   * @param count how many databases there are: the command itself refuses other numbers
   */
  refuses(entry: CommandEntry, args: Args, selected: number, count: number): number {
    for (const at of databaseArguments(entry, args)) {
      const index = args.integer(at)
      if (index >= 0 && index < count && !this.allowed.has(index)) return at
    }
    if (entry.name === 'swapdb' || !(usesData(entry) || OF_SLOTS.includes(entry.name))) return -1
    const all = entry.name === 'flushall' || selected === EVERY_DATABASE
    return (all ? this.hasFirst(count) : this.allowed.has(selected)) ? -1 : 0
  }

  private hasFirst(count: number): boolean {
    return [...this.allowed][count - 1] === count - 1
  }

  /** The rule that recreates this list; '' if it is empty. */
  describe(): string {
    return this.allowed.size === 0 ? '' : `db=${[...this.allowed].join(',')}`
  }
}

/** The positions of the arguments that are numbers of databases. */
function databaseArguments({ name }: CommandEntry, args: Args): readonly number[] {
  const found = name === 'select' ? [1] : name === 'swapdb' ? [1, 2] : name === 'move' ? [2] : []
  if (name === 'copy') for (let at = 3; at < args.argc; at++) if (args.is(at, 'DB')) found.push(++at)
  return found.filter(at => at < args.argc)
}

const usingData = new WeakMap<CommandEntry, boolean>()

function usesData(entry: CommandEntry): boolean {
  let uses = usingData.get(entry)
  if (uses === undefined) {
    const { definition } = entry
    const hasKeys = definition.keys?.some(({ flags }) => !flags.includes('not_key')) ?? false
    uses = hasKeys || categories(definition).some(category => OF_DATA.includes(category))
    usingData.set(entry, uses)
  }
  return uses
}
