/** The servers' command table, as far as routing needs it, and the slots of requests. */
import { slotOfDatabase, slotOfKey } from '../../../shared/bytes/key-slot.ts'
import { slotOfArgument, usesDatabase } from '../../../shared/command/argument-slot.ts'
import { type CommandEntry, flagBit } from '../../../shared/command/entry.ts'
import { FoundKeys } from '../../../shared/command/found-keys.ts'
import { CommandTable } from '../../../shared/command/table.ts'
import { Args } from '../../../shared/resp/args.ts'

/** Stands in place of a slot for a request that any shard can answer. */
export const ANY_SLOT = -1

const found = new FoundKeys()

export class Routes {
  private table: CommandTable | null = null
  private learnt = ''
  private readonly definitions = new Map<string, CommandEntry['definition']>()

  get isKnown(): boolean {
    return this.table !== null
  }

  /**
   * Takes the reply to PROXY ROUTES. Nodes differ during an upgrade or reconfiguration, so the tables are
   * merged.
   */
  learn(json: string): void {
    if (json === this.learnt) return
    try {
      const { byName } = new CommandTable(JSON.parse(json))
      for (const [name, { definition }] of byName) this.definitions.set(name, definition)
      this.table = new CommandTable(this.definitions.values())
      this.learnt = json
    } catch {
      // An unreadable table is ignored. Every new connection to a node asks again.
    }
  }

  /** Null if a server will refuse the request for its form, or has a command that is newer than the table. */
  find(args: Args): CommandEntry | null {
    const entry = this.table!.find(args)?.resolve(args)
    return entry?.takes(args.argc) ? entry : null
  }
}

/** The slot of a database other than 0, if the request is about that; otherwise undefined. */
export function databaseSlotOf(entry: CommandEntry | null, db: number): number | undefined {
  if (db === 0 || entry === null || entry.route === 'node' || !usesDatabase(entry)) return undefined
  return slotOfDatabase(db)
}

/** The slot of a key in the conditions of EXEC. */
export function slotOfCondition(exec: Args, at: number, db: number): number {
  return slotOfKey(db, exec.buf, exec.off[at]!, exec.len[at]!)
}

/**
 * The slot of the first key. The server refuses keys of different slots, and if the key specs have misled us,
 * its MOVED names the right slot.
 */
export function slotOfKeys(entry: CommandEntry, args: Args): number {
  const key = entry.keys.only > 0 ? entry.keys.only : firstKeyOf(entry, args)
  return key === undefined ? ANY_SLOT : slotOfArgument(args, key)
}

/**
 * Returns the position of the first key, and leaves those of all keys in `found`. MIGRATE with KEYS has an
 * empty placeholder in the first position, which is skipped.
 */
function firstKeyOf({ keys, name }: CommandEntry, args: Args): number | undefined {
  keys.find(args, found)
  if (found.count === 0) return undefined
  return found.at[name === 'migrate' && found.count > 1 && args.len[found.at[0]!] === 0 ? 1 : 0]
}

/** The positions of the arguments that are certainly keys or shard channels. */
export function keysOf(entry: CommandEntry, args: Args): number[] {
  if (entry.route === 'channel') return [1]
  const first = firstKeyOf(entry, args)
  if (first === undefined) return []
  return (entry.flags & flagBit.movablekeys) === 0 ? [...found.at.subarray(0, found.count)] : [first]
}

/** The slot that all its keys have; `ANY_SLOT` if they differ, or if that is not certain. */
export function commonSlotOf(entry: CommandEntry, args: Args): number {
  if (entry.keys.only > 0) return slotOfArgument(args, entry.keys.only)
  if ((entry.flags & flagBit.movablekeys) !== 0 || firstKeyOf(entry, args) === undefined) return ANY_SLOT
  const slot = slotOfArgument(args, found.at[0]!)
  for (let i = 1; i < found.count; i++) if (slotOfArgument(args, found.at[i]!) !== slot) return ANY_SLOT
  return slot
}

/** The part of a multi-key request that concerns one slot. */
export interface Part {
  readonly slot: number
  readonly request: Args
  /** The indexes of its keys among all keys of the original request. */
  readonly places: readonly number[]
}

/**
 * Splits a command whose arguments are all keys, or pairs of a key and a value. A malformed request stays in
 * one part, so that a server reports the error.
 */
export function splitBySlot(entry: CommandEntry, args: Args): Part[] {
  const keys = keysOf(entry, args)
  const step = (keys[1] ?? args.argc) - 1
  const bySlot = Map.groupBy(keys.keys(), place => slotOfArgument(args, keys[place]!))
  if (bySlot.size < 2 || keys.length * step !== args.argc - 1)
    return [{ slot: slotOfKeys(entry, args), request: args, places: [...keys.keys()] }]
  return [...bySlot].map(([slot, places]) => {
    const words = [args.view(0)]
    for (const place of places) for (let i = 0; i < step; i++) words.push(args.view(keys[place]! + i))
    return { slot, request: Args.ofList(words), places }
  })
}
