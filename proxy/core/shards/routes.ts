/** The servers' command table, as far as routing needs it, and the slots of requests. */
import { slotOfArgument } from '../../../shared/command/argument-slot.ts'
import { type CommandEntry, flagBit } from '../../../shared/command/entry.ts'
import { FoundKeys } from '../../../shared/command/found-keys.ts'
import { CommandTable } from '../../../shared/command/table.ts'
import { Args } from '../../../shared/resp/args.ts'

/** In place of a slot: any shard will do. */
export const ANY_SLOT = -1

const found = new FoundKeys()

export class Routes {
  private table: CommandTable | null = null
  private learnt = ''
  private readonly definitions = new Map<string, CommandEntry['definition']>()

  get isKnown(): boolean {
    return this.table !== null
  }

  /** Takes the reply to PROXY ROUTES. While nodes are upgraded or reconfigured, all their commands count. */
  learn(json: string): void {
    if (json === this.learnt) return
    try {
      const { byName } = new CommandTable(JSON.parse(json))
      for (const [name, { definition }] of byName) this.definitions.set(name, definition)
      this.table = new CommandTable(this.definitions.values())
      this.learnt = json
    } catch {
      // The next node is asked.
    }
  }

  /** Null if a server will refuse the request for its form, or has a command that is newer than the table. */
  find(args: Args): CommandEntry | null {
    const entry = this.table!.find(args)?.resolve(args)
    // Even a malformed EXEC ends a transaction.
    return entry?.takes(args.argc) || entry?.name === 'exec' ? entry : null
  }
}

/** That of the first key. The server refuses other slots, and names the right one if the specs mislead. */
export function slotOfKeys(entry: CommandEntry, args: Args): number {
  const key = entry.keys.only > 0 ? entry.keys.only : firstKeyOf(entry, args)
  return key === undefined ? ANY_SLOT : slotOfArgument(args, key)
}

/** Leaves all keys in `found`. With KEYS, the first key spec of MIGRATE names an empty placeholder. */
function firstKeyOf({ keys, name }: CommandEntry, args: Args): number | undefined {
  keys.find(args, found)
  if (found.count === 0) return undefined
  return found.at[name === 'migrate' && found.count > 1 && args.len[found.at[0]!] === 0 ? 1 : 0]
}

/** The arguments that are certainly keys or shard channels. */
export function keysOf(entry: CommandEntry, args: Args): number[] {
  if (entry.route === 'channel') return [1]
  const first = firstKeyOf(entry, args)
  if (first === undefined) return []
  return (entry.flags & flagBit.movablekeys) === 0 ? [...found.at.subarray(0, found.count)] : [first]
}

/** A request for some of the keys of another. */
export interface Part {
  readonly slot: number
  readonly request: Args
  /** The places of its keys among all. */
  readonly places: readonly number[]
}

/** For a command whose arguments are all keys, or pairs of a key and a value. One part if it is malformed. */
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
