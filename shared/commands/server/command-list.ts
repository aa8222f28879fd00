/**
 * COMMAND LIST: the names of commands and subcommands, optionally filtered by module, category or pattern.
 */
import { lowerCase } from '../../bytes/ascii.ts'
import { nameMatcher } from '../../bytes/name-matcher.ts'
import { categoryBit } from '../../command/categories.ts'
import { command } from '../../command/command.ts'
import type { CommandContext } from '../../command/context.ts'
import type { CommandEntry } from '../../command/entry.ts'
import { BUILT_IN_MODULES } from '../../config/built-in-modules.ts'
import type { Args } from '../../resp/args.ts'
import { errors } from '../../resp/errors.ts'

export const commandList = command<CommandContext>({
  name: 'LIST',
  group: 'server',
  since: '7.0.0',
  arity: -2,
  summary: 'Lists the names of commands and subcommands, optionally filtered.',
  complexity: 'O(N) for N known commands.',
  syntax: '[FILTERBY (MODULE module-name|ACLCAT category|PATTERN pattern)]',
  flags: ['loading', 'stale', 'sentinel'],
  route: 'any',
  categories: ['@connection'],
  tips: ['nondeterministic_output_order'],
  run({ commands, reply }, args) {
    const accepts = readFilter(args)
    if (accepts === null) {
      reply.error(errors.syntax)
      return
    }
    const names: string[] = []
    for (const entry of commands.entries()) if (accepts(entry)) names.push(entry.name)
    reply.array(names.length)
    for (const name of names) reply.bulkText(name)
  },
})

/** Null for an invalid filter. */
function readFilter(args: Args): ((entry: CommandEntry) => boolean) | null {
  if (args.argc === 2) return () => true
  if (args.argc !== 5 || !args.is(2, 'FILTERBY')) return null
  if (args.is(3, 'MODULE')) {
    const groups = BUILT_IN_MODULES.find(({ name }) => name === args.text(4))?.groups ?? []
    return ({ definition }) => groups.includes(definition.group)
  }
  if (args.is(3, 'ACLCAT')) {
    const bit = categoryBit(`@${lowerCase(args.text(4))}`)
    return entry => (entry.categoryBits & bit) !== 0
  }
  if (!args.is(3, 'PATTERN')) return null
  const matches = nameMatcher(args.text(4), true)
  return ({ name }) => matches(name)
}
