/**
 * The forms in which a Redis 8 primary sends changes of definitions. They do nothing where the plain commands
 * would fail because the change has been made. Some builds of Redis send them with the prefix `_FT.`.
 */

import type { Command } from '../../../shared/command/command.ts'
import type { NodeContext } from '../../subsystems.ts'
import { ftAliasadd } from './aliasadd.ts'
import { ftAliasdel } from './aliasdel.ts'
import { ftAliasupdate } from './aliasupdate.ts'
import { alterIndex, ftAlter } from './alter.ts'
import { ftCreate } from './create.ts'
import { ftDictadd } from './dictadd.ts'
import { ftDictdel } from './dictdel.ts'
import { ftDrop } from './drop.ts'
import { ftDropindex } from './dropindex.ts'
import { searchCommand } from './search-command.ts'
import { ftSynupdate } from './synupdate.ts'

type Plain = Command<NodeContext>
type IsDone = (search: NodeContext['node']['search'], name: string) => boolean

function formOf({ name: plainName, deprecated: _, ...plain }: Plain, name: string): Plain {
  return {
    ...plain,
    name,
    system: true,
    summary: `${plainName} as a Redis primary sends it to its replicas.`,
  }
}

function unless(plain: Plain, name: string, isDone: IsDone): Plain {
  return {
    ...formOf(plain, name),
    run: (ctx, args) => (isDone(ctx.node.search, args.text(1)) ? ctx.reply.ok() : plain.run!(ctx, args)),
  }
}

const isGone: IsDone = ({ indexes }, name) => indexes.resolve(name) === undefined

const forms: Plain[] = [
  unless(ftCreate, 'FT._CREATEIFNX', ({ catalog }, name) => catalog.has(name)),
  searchCommand({ ...formOf(ftAlter, 'FT._ALTERIFNX'), run: (ctx, args) => alterIndex(ctx, args, true) }),
  unless(ftDropindex, 'FT._DROPINDEXIFX', isGone),
  unless(ftDrop, 'FT._DROPIFX', isGone),
  unless(ftAliasadd, 'FT._ALIASADDIFNX', ({ catalog }, alias) => catalog.hasAlias(alias)),
  unless(ftAliasdel, 'FT._ALIASDELIFX', ({ catalog }, alias) => !catalog.hasAlias(alias)),
]

export const replicatedForms: Plain[] = [
  ...forms,
  ...forms.map(form => ({ ...form, name: `_${form.name}` })),
  ...[ftAliasupdate, ftDictadd, ftDictdel, ftSynupdate].map(plain => formOf(plain, `_${plain.name}`)),
]
