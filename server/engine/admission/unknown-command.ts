/** The error replies for a request that fits no command. */

import { upperCase } from '../../../shared/bytes/ascii.ts'
import type { CommandEntry } from '../../../shared/command/entry.ts'
import type { CommandTable } from '../../../shared/command/table.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { wrongArity } from '../../../shared/resp/errors.ts'

/** The error text, with as much of the request as Redis shows. */
export function unknownCommand(commands: CommandTable, args: Args): string {
  const name = args.text(0, 128)
  const container = commands.find(args)
  if (container !== null && args.argc >= 2) {
    return `ERR unknown subcommand '${args.text(1, 128)}'. Try ${upperCase(name)} HELP.`
  }
  let shown = ''
  for (let i = 1; i < args.argc && shown.length < 128; i++) {
    shown += `'${args.text(i, 128 - shown.length)}' `
  }
  return `ERR unknown command '${name}', with args beginning with: ${shown}`
}

/** Whether the request is the first line of an HTTP request, or its Host header. */
export function isHttp(args: Args): boolean {
  return args.is(0, 'POST') || args.is(0, 'HOST:')
}

/** The error for a request with the wrong number of arguments, or without its subcommand; else null. */
export function arityError(entry: CommandEntry, args: Args): string | null {
  return entry.takes(args.argc) && entry.run !== null ? null : wrongArity(entry.name)
}
