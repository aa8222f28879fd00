/** Reads the query by labels that another node of the cluster asks this shard for (label-query.ts). */
import { Args } from '../../../shared/resp/args.ts'
import type { ShardQuery } from '../../search/cluster/shard-query.ts'
import type { NodeContext } from '../../subsystems.ts'
import { type LabelQuery, shardQueryOf } from './label-query.ts'
import { readMget } from './mget.ts'
import { readQueryindex } from './queryindex.ts'
import { readRanges } from './reply-ranges.ts'

/** With the words that it needs at least. */
const QUERIES = new Map<string, readonly [number, (args: Args) => LabelQuery]>([
  ['TS.QUERYINDEX', [2, readQueryindex]],
  ['TS.MGET', [3, readMget]],
  ['TS.MRANGE', [4, args => readRanges(args, false)]],
  ['TS.MREVRANGE', [4, args => readRanges(args, true)]],
])

/** Null if it is none. @throws SearchError */
export function readShardPart(ctx: NodeContext, words: readonly string[]): ShardQuery | null {
  const [least, read] = QUERIES.get(words[0]!) ?? []
  if (read === undefined || words.length < least!) return null
  return ctx.node.search.code.asSearch(() => shardQueryOf(ctx, read(Args.ofList(words))))
}
