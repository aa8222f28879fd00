/** ACL CAT: the categories of commands, or the commands of one. */

import { lowerCase } from '../../../bytes/ascii.ts'
import { CATEGORIES, categoryBit } from '../../../command/categories.ts'
import { command } from '../../../command/command.ts'
import type { CommandContext } from '../../../command/context.ts'
import { subcommandSyntax } from '../../../command/help.ts'

export const aclCat = command<CommandContext>({
  name: 'CAT',
  group: 'server',
  since: '6.0.0',
  arity: -2,
  summary: 'Lists the command categories, or with a name the commands that fall under it.',
  complexity: 'O(1), or with a category O(N) for N known commands.',
  syntax: '[categoryname]',
  flags: ['noscript', 'loading', 'stale', 'sentinel'],
  route: 'any',
  run({ commands, reply }, args) {
    if (args.argc > 3) {
      reply.error(subcommandSyntax(args, 'ACL'))
      return
    }
    if (args.argc === 2) {
      reply.array(CATEGORIES.length)
      for (const category of CATEGORIES) reply.bulkText(category.slice(1))
      return
    }
    const wanted = categoryBit(`@${lowerCase(args.text(2))}`)
    if (wanted === 0) {
      reply.error(`ERR Unknown category '${args.text(2)}'`)
      return
    }
    const names: string[] = []
    for (const { categoryBits, name } of commands.entries()) {
      if ((categoryBits & wanted) !== 0) names.push(name)
    }
    reply.array(names.length)
    for (const name of names) reply.bulkText(name)
  },
})
