/** The keys that a logged request changes or reads, by the server's own table of commands. */
import { upperCase } from '../../../shared/bytes/ascii.ts'
import { FoundKeys } from '../../../shared/command/found-keys.ts'
import type { CommandTable } from '../../../shared/command/table.ts'
import { Args } from '../../../shared/resp/args.ts'

/** With its database, if that is not the selected one. */
type Named = [key: string, db?: string | undefined]

const found = new FoundKeys()

/** Null if Holdfast lacks the command, or this form of it. */
export function keysOfRequest(commands: CommandTable, words: readonly string[]): Named[] | null {
  const args = Args.ofList(words)
  const entry = commands.find(args)?.resolve(args)
  if (!entry?.takes(args.argc)) return null
  if (!entry.keys.any || !entry.keys.find(args, found)) return []
  const keys = Array.from(found.at.subarray(0, found.count), (at): Named => [words[at]!])
  const option = entry.name === 'copy' ? words.map(upperCase).lastIndexOf('DB') : -1
  if (option > 2) keys[1] = [words[2]!, words[option + 1]]
  if (entry.name === 'move') keys.push([words[1]!, words[2]])
  return keys
}
