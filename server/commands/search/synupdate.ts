import { textsOf } from '../../search/words.ts'
import { searchCommand } from './search-command.ts'

export const ftSynupdate = searchCommand({
  name: 'FT.SYNUPDATE',
  arity: -4,
  summary: 'Puts words into a group whose members find each other in an index.',
  complexity: 'O(N) for N words.',
  syntax: 'index group [SKIPINITIALSCAN] word...',
  flags: ['write', 'denyoom'],
  run(ctx, args, { catalog }) {
    const skipsScan = args.is(3, 'SKIPINITIALSCAN')
    catalog.addSynonyms(ctx, args.text(1), args.text(2), textsOf(args, skipsScan ? 4 : 3), skipsScan)
    ctx.reply.ok()
  },
})
