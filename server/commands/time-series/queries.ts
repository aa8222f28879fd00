/** The queries of series, which a server loads with the first. */
import { Args } from '../../../shared/resp/args.ts'
import type { ShardQuery } from '../../search/cluster/shard-query.ts'
import type { NodeContext } from '../../subsystems.ts'
import { type LabelQuery, runLabelQuery, shardQueryOf } from './label-query.ts'
import { replyJoined } from './reply-joined.ts'
import { readQuerylabels } from './reply-labels.ts'
import { readMget } from './reply-last.ts'
import { readQueryindex } from './reply-names.ts'
import { readRanges } from './reply-ranges.ts'
import { replyRead } from './reply-read.ts'

export { replyInfo } from './reply-info.ts'
export { replyRange } from './reply-range.ts'

/** With the words that it needs at least. */
const QUERIES = new Map<string, readonly [number, (args: Args) => LabelQuery]>([
  ['TS.QUERYINDEX', [2, readQueryindex]],
  ['TS.QUERYLABELS', [2, readQuerylabels]],
  ['TS.MGET', [3, readMget]],
  ['TS.MRANGE', [4, args => readRanges(args, false)]],
  ['TS.MREVRANGE', [4, args => readRanges(args, true)]],
])

/** `command` is the standard name. Those that name their keys need no labels, and no other shard. */
export function runQuery(ctx: NodeContext, command: string, args: Args): void {
  if (command === 'TS.READ') return replyRead(ctx, args)
  if (!QUERIES.has(command)) return replyJoined(ctx, args, command === 'TS.NREVRANGE')
  const [, read] = QUERIES.get(command)!
  runLabelQuery(ctx, command, args, read(args))
}

/** What another node of the cluster asks this shard for; null if it is no such query. @throws SearchError */
export function readShardPart(ctx: NodeContext, words: readonly string[]): ShardQuery | null {
  const [least, read] = QUERIES.get(words[0]!) ?? []
  if (read === undefined || words.length < least!) return null
  return ctx.node.search.code.asSearch(() => shardQueryOf(ctx, read(Args.ofList(words))))
}
