/** The reply of TS.INFO. */

import { upperCase } from '../../../shared/bytes/ascii.ts'
import type { Args } from '../../../shared/resp/args.ts'
import type { ReplyWriter } from '../../../shared/resp/reply-writer.ts'
import type { NodeContext } from '../../subsystems.ts'
import type { Series } from '../../values/time-series/series.ts'
import { feeds, sourceOf } from './links.ts'
import { writeAllLabels } from './replies.ts'
import { find, seriesOf, wrongArity } from './series-command.ts'

export function replyInfo(ctx: NodeContext, args: Args): void {
  if (args.argc > 3) throw wrongArity(args)
  const { reply } = ctx
  const series = seriesOf(ctx, ctx.db.read(args, 1))
  const key = args.text(1)
  const { settings } = series
  const { firstTime, samples } = series.visible()
  const isDebug = find(args, 'DEBUG', 2) >= 0
  ctx.brief = false
  reply.map(isDebug ? 16 : 14)
  named(reply, 'totalSamples').integer(samples)
  named(reply, 'memoryUsage').integer(series.blocks.footprint)
  named(reply, 'firstTimestamp').integer(firstTime)
  named(reply, 'lastTimestamp').integer(series.lastTime)
  named(reply, 'retentionTime').integer(settings.retention)
  named(reply, 'chunkCount').integer(series.chunks.length)
  named(reply, 'chunkSize').integer(settings.chunkBytes)
  named(reply, 'chunkType').status(settings.isPlain ? 'uncompressed' : 'compressed')
  if (settings.policy === null) named(reply, 'duplicatePolicy').null()
  else named(reply, 'duplicatePolicy').status(settings.policy)
  writeAllLabels(named(reply, 'labels'), series)
  if (sourceOf(ctx, key, series) === null) named(reply, 'sourceKey').null()
  else named(reply, 'sourceKey').bulkText(series.rules.source!)
  writeRules(ctx, key, series)
  named(reply, 'ignoreMaxTimeDiff').integer(settings.ignoredInterval)
  named(reply, 'ignoreMaxValDiff').double(settings.ignoredChange)
  if (!isDebug) return
  named(reply, 'keySelfName').bulkText(key)
  writeChunks(named(reply, 'Chunks'), series)
}

function named(reply: ReplyWriter, name: string): ReplyWriter {
  reply.status(name)
  return reply
}

function writeRules(ctx: NodeContext, key: string, { rules }: Series): void {
  const reply = named(ctx.reply, 'rules')
  const live = [...rules.destinations.entries()].filter(([, destination]) => feeds(ctx, key, destination))
  if (reply.resp3) reply.map(live.length)
  else reply.array(live.length)
  for (const [index, destination] of live) {
    const { duration, aggregator, alignment } = rules.at(index)
    if (!reply.resp3) reply.array(4)
    reply.bulkText(destination)
    if (reply.resp3) reply.array(3)
    reply.integer(duration)
    reply.status(upperCase(aggregator.aggregate))
    reply.integer(alignment)
  }
}

function writeChunks(reply: ReplyWriter, { chunks }: Series): void {
  reply.array(chunks.length)
  for (let index = 0; index < chunks.length; index++) {
    const { firstTime, end, size } = chunks.at(index)
    const isEmpty = end.count === 0
    reply.map(5)
    named(reply, 'startTimestamp').integer(isEmpty ? -1 : firstTime)
    named(reply, 'endTimestamp').integer(isEmpty ? -1 : end.time)
    named(reply, 'samples').integer(end.count)
    named(reply, 'size').integer(size)
    named(reply, 'bytesPerSample').double(isEmpty ? 0 : Math.fround(size / end.count))
  }
}
