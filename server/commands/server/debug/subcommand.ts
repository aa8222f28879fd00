/** The form of DEBUG's subcommands, which COMMAND and ACL do not treat as commands. */
import type { HelpEntry } from '../../../../shared/command/help.ts'
import type { Args } from '../../../../shared/resp/args.ts'
import type { NodeContext } from '../../../subsystems.ts'

export type DebugSubcommand = HelpEntry & {
  /** The least and the greatest number of arguments, including the names of command and subcommand. */
  least: number
  most: number
  run: (ctx: NodeContext, args: Args) => void
}

/** Whether an argument that should be 0 or 1 is not zero, as C's atoi reads it. */
export function isOn(args: Args, i: number): boolean {
  return (Number.parseInt(args.text(i), 10) || 0) !== 0
}
