/** The commands of RediSearch 1 for documents, which old clients still send. The log gets HSET and DEL. */
import { type KeySpec, manyKeys, type oneKey } from '../../../shared/command/command.ts'
import { Args } from '../../../shared/resp/args.ts'
import { wrongArity } from '../../../shared/resp/errors.ts'
import type { Index } from '../../search/code.ts'
import { SearchError } from '../../search/error.ts'
import { isReplayed } from '../../search/stored.ts'
import { textsOf } from '../../search/words.ts'
import type { NodeContext } from '../../subsystems.ts'
import { type } from '../../values/type-numbers.ts'
import { setFields } from '../hash/set-fields.ts'
import { checkChange } from './rights.ts'
import { searchCommand } from './search-command.ts'

function secondKey(...flags: Parameters<typeof oneKey>): KeySpec[] {
  return [{ flags, begin: { index: 2 }, find: { last: 0, step: 1, limit: 0 } }]
}

function indexOf({ db, node }: NodeContext, args: Args): Index {
  if (db.index !== 0) throw new SearchError('ERR Documents exist only in database 0')
  node.search.indexes.settle()
  return node.search.indexes.get(args.text(1), 'Unknown index name')
}

const add = searchCommand({
  name: 'FT.ADD',
  arity: -4,
  summary: 'Writes a hash, with a score for an index.',
  complexity: 'O(N) for N fields.',
  syntax:
    'index key score:double [REPLACE] [PARTIAL] [NOCREATE] [LANGUAGE language] [PAYLOAD payload] ' +
    '[IF condition] FIELDS (field value)...',
  flags: ['write', 'denyoom'],
  keys: secondKey('RW', 'access', 'update'),
  deprecated: { since: '8.0.0', replacedBy: '`HSET`' },
  run(ctx, args, { catalog, code }) {
    const index = indexOf(ctx, args)
    const ref = ctx.write(args, 2, type.hash)
    if (ref === -1) return
    const addition = code.additionOf(index, args, ref !== 0)
    if (addition === null) return ctx.reply.status('NOADD')
    if (addition.options.size > 0) {
      checkChange(ctx, args, index.name)
      const { clusterSearch } = ctx.node
      const amend = (): void => catalog.amend(index.name, addition.options)
      if (clusterSearch === null || isReplayed(ctx.server)) amend()
      else clusterSearch.shards.changes.spread(amend)
    }
    if (addition.replaces) catalog.deleteKeys(ctx, [args.text(2)])
    if (addition.fields.length > 0) {
      const request = Args.ofList(['HSET', args.text(2), ...addition.fields])
      setFields(ctx, request, 'hset')
      ctx.logAs()?.args(request)
    }
    ctx.reply.ok()
  },
})

const remove = searchCommand({
  name: 'FT.DEL',
  arity: -3,
  summary: "Deletes a document's key.",
  complexity: 'O(N) for N fields.',
  syntax: 'index key [DD]',
  flags: ['write'],
  keys: secondKey('RM', 'delete'),
  deprecated: { since: '8.0.0', replacedBy: '`DEL`' },
  run(ctx, args, { catalog }) {
    if (args.argc > 4) throw new SearchError(wrongArity('ft.del'))
    indexOf(ctx, args)
    ctx.reply.integer(catalog.deleteKeys(ctx, [args.text(2)]))
  },
})

const get = searchCommand({
  name: 'FT.GET',
  arity: 3,
  summary: 'Gives the fields of a key that is in an index.',
  complexity: 'O(N) for N fields.',
  syntax: 'index key',
  flags: ['readonly'],
  keys: secondKey('RO', 'access'),
  deprecated: { since: '8.0.0', replacedBy: '`HGETALL`' },
  run: (ctx, args, { code }) =>
    code.writeDocument(ctx.reply, code.documentAt(indexOf(ctx, args), args.text(2))),
})

const getMany = searchCommand({
  name: 'FT.MGET',
  arity: -3,
  summary: 'FT.GET for several keys.',
  complexity: 'O(N) for N fields.',
  syntax: 'index key...',
  flags: ['readonly'],
  keys: manyKeys(2, 1, 'RO', 'access'),
  deprecated: { since: '8.0.0', replacedBy: '`HGETALL`' },
  run(ctx, args, search) {
    const { documentAt, writeDocument } = search.code
    const index = indexOf(ctx, args)
    ctx.reply.array(args.argc - 2)
    for (const key of textsOf(args, 2))
      search.attempt(ctx, () => writeDocument(ctx.reply, documentAt(index, key)))
  },
})

export const documentCommands = [add, remove, get, getMany]
