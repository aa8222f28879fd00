/** ACL GENPASS: generates a random password, in hexadecimal. */
import { command } from '../../../command/command.ts'
import type { CommandContext } from '../../../command/context.ts'
import { subcommandSyntax } from '../../../command/help.ts'
import { errors } from '../../../resp/errors.ts'

const BITS = 256
const BITS_MAX = 4096

export const aclGenpass = command<CommandContext>({
  name: 'GENPASS',
  group: 'server',
  since: '6.0.0',
  arity: -2,
  summary: 'Makes a random password in hexadecimal, of 256 bits by default.',
  complexity: 'O(1)',
  syntax: '[bits:integer]',
  flags: ['noscript', 'loading', 'stale', 'sentinel'],
  route: 'any',
  run({ reply, random }, args) {
    if (args.argc > 3) return reply.error(subcommandSyntax(args, 'ACL'))
    const given = args.argc === 3 ? args.int64(2) : BigInt(BITS)
    if (given === null) return reply.error(errors.notInteger)
    if (given <= 0 || given > BITS_MAX) {
      return reply.error(
        'ERR ACL GENPASS argument must be the number of bits for the output password, a positive number ' +
          `up to ${BITS_MAX}`,
      )
    }
    reply.bulkText(random.hex(Math.ceil(Number(given) / 4)))
  },
})
