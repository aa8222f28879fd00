import { latin1Bytes } from '../../../shared/bytes/text.ts'
import { oneKey } from '../../../shared/command/command.ts'
import { jsonCommand, pathAt } from './document.ts'
import { changeEach, replyEach } from './each-match.ts'

export const jsonToggle = jsonCommand({
  name: 'JSON.TOGGLE',
  arity: 3,
  summary: 'Turns each boolean at a path into its opposite.',
  complexity: 'O(P) for P bytes that the path passes.',
  syntax: 'key path',
  flags: ['write'],
  keys: oneKey('RW', 'access', 'update'),
  run(ctx, args) {
    const path = pathAt(ctx, args, 2)
    const results = changeEach(
      ctx,
      args,
      { path, kind: 'boolean', event: 'json.toggle' },
      (text, { at }, edits) => {
        const value = text.source(at) === 'false'
        edits.push({ from: at, to: text.end(at), bytes: latin1Bytes(String(value)) })
        return value
      },
    )
    const { reply } = ctx
    replyEach(ctx, path, results, value =>
      path.isLegacy ? reply.bulkText(String(value)) : reply.integer(Number(value)),
    )
  },
})
