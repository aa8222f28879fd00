import { command } from '../../../shared/command/command.ts'
import { keyBit } from '../../../shared/command/found-keys.ts'
import type { Args } from '../../../shared/resp/args.ts'
import type { NodeContext } from '../../subsystems.ts'

export const bitfield = command<NodeContext>({
  name: 'BITFIELD',
  group: 'bitmap',
  since: '3.2.0',
  arity: -2,
  summary: 'Reads, writes and adds to integers of any width at any bit of a string.',
  complexity: 'O(N) for N operations, plus the bytes by which the string grows.',
  syntax:
    'key operation=[encoding_offset=GET (encoding offset:integer)|' +
    'write=([wrap_sat_fail=OVERFLOW (WRAP|SAT|FAIL)] write_operation=(' +
    'encoding_offset_value=SET (encoding offset:integer value:integer)|' +
    'encoding_offset_increment=INCRBY (encoding offset:integer increment:integer)))]...',
  flags: ['write', 'denyoom'],
  keys: [
    {
      flags: ['RW', 'access', 'update', 'variable_flags'],
      begin: { index: 1 },
      find: { last: 0, step: 1, limit: 0 },
      notes: 'The key is only read if all operations are GET.',
    },
  ],
  getKeys(args, found) {
    found.add(1, writes(args) ? keyBit.RW | keyBit.access | keyBit.update : keyBit.RO | keyBit.access)
    return true
  },
  run: (ctx, args) => ctx.node.lazyCode.rare().runBitfield(ctx, args, false),
})

/** Whether any operation changes the string, as far as the arguments can be parsed. */
function writes(args: Args): boolean {
  for (let i = 2; i < args.argc;) {
    const left = args.argc - i - 1
    if (args.is(i, 'GET') && left >= 2) i += 3
    else if (args.is(i, 'OVERFLOW') && left >= 1) i += 2
    else return (args.is(i, 'SET') || args.is(i, 'INCRBY')) && left >= 3
  }
  return false
}
