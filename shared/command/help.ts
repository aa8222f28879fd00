/**
 * The common replies of containers: HELP, which is made from the definitions of the subcommands, and the
 * error for invalid arguments of a subcommand.
 */
import type { Args } from '../resp/args.ts'
import { constantReply } from '../resp/constant-reply.ts'
import type { ReplyWriter } from '../resp/reply-writer.ts'
import type { Command } from './command.ts'
import type { CommandContext } from './context.ts'
import { type Notation, usageOf } from './usage.ts'
import { withDocs } from './with-docs.ts'

/** What HELP tells of a subcommand. */
export type HelpEntry = Pick<Command<unknown>, 'name' | 'summary' | 'syntax' | 'usage' | 'details'>

const NOTATION: Notation = { value: name => `<${name}>`, or: '|', choice: text => `(${text})` }

const HELP: HelpEntry = { name: 'HELP', summary: 'Lists the subcommands with their arguments.' }

type HelpForm = Pick<Command<unknown>, 'group' | 'since' | 'categories'> & {
  /** Besides those that every HELP has. */
  flags?: Command<unknown>['flags']
}

const replyContainer = constantReply<Command<unknown>>((reply, { name, subcommands }) =>
  replyHelp(reply, name, subcommands!),
)

/** The subcommand HELP of a container. It lists the subcommands that the container has in this process. */
export function helpCommand({ flags = [], ...form }: HelpForm): Command<CommandContext> {
  return {
    ...HELP,
    ...form,
    arity: 2,
    complexity: 'O(1)',
    flags: ['loading', 'stale', ...flags],
    run({ commands, reply }, args) {
      replyContainer(reply, commands.find(args)!.definition)
    },
  }
}

/** Each entry is a line with its arguments, followed by indented text. They are sorted, with HELP last. */
export function replyHelp(reply: ReplyWriter, container: string, entries: readonly HelpEntry[]): void {
  const sorted = entries.filter(({ name }) => name !== HELP.name).sort((a, b) => (a.name < b.name ? -1 : 1))
  const lines = [...sorted, HELP].map(withDocs).flatMap(linesOf)
  reply.array(1 + lines.length)
  reply.status(`${container} <subcommand> [<arg> ...], with one of these:`)
  for (const line of lines) reply.status(line)
}

function linesOf({
  name,
  syntax = '',
  usage = usageOf(syntax, NOTATION),
  summary,
  details = [],
}: HelpEntry): string[] {
  return [usage === '' ? name : `${name} ${usage}`, ...[summary, ...details].map(line => `    ${line}`)]
}

/** The error when a subcommand's number of arguments satisfies its arity but is wrong nevertheless. */
export function subcommandSyntax(args: Args, container: string): string {
  const name = args.text(1, 128)
  return `ERR unknown subcommand or wrong number of arguments for '${name}'. Try ${container} HELP.`
}
