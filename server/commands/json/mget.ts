import { jsonType } from '../../values/json/json-type.ts'
import { Output } from '../../values/json/output.ts'
import { documentOf, jsonCommand, pathAt } from './document.ts'
import { replyEach } from './each-match.ts'
import { find, writeFound } from './reply-value.ts'
import { SharedWork } from './shared-work.ts'

export const jsonMget = jsonCommand({
  name: 'JSON.MGET',
  arity: -3,
  summary: 'Gives the text at one path for each of several documents.',
  complexity: 'O(P+V) for P bytes that the path passes and V bytes of values.',
  syntax: 'key... path',
  flags: ['readonly'],
  keys: [{ flags: ['RO', 'access'], begin: { index: 1 }, find: { last: -2, step: 1, limit: 0 } }],
  run(ctx, args) {
    const path = pathAt(ctx, args, args.argc - 1, true)
    const out = new Output()
    const work = new SharedWork()
    const spans = Array.from({ length: args.argc - 2 }, (_, n) => {
      const ref = ctx.db.read(args, n + 1)
      if (ref === 0 || !ctx.holds(jsonType)) return null
      const text = documentOf(ctx, ref)!
      const found = work.on(text, () => find(text, path))
      const from = out.length
      return writeFound(found, out) ? { from, length: out.length - from } : null
    })
    const { bytes } = out
    replyEach(ctx, { isLegacy: false }, spans, ({ from, length }) => ctx.reply.bulk(bytes, from, length))
  },
})
