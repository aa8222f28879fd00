/**
 * ZRANGE and its eight relatives: parse the options and the range, and find the ranks that it covers. ZRANGE
 * and ZRANGESTORE take the kind of range and the direction from options; in the older commands the name
 * decides.
 */

import type { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { ServerContext } from '../../engine/context.ts'
import type { SortedSets } from '../../values/sorted-set/sorted-set.ts'
import { type } from '../../values/type-numbers.ts'
import { BRIEF_COUNT } from '../brief.ts'
import { readLong } from '../long-argument.ts'
import { LargeItems } from './large-items.ts'
import { MemberRange } from './member-range.ts'
import { RankRange } from './rank-range.ts'
import { replyHead, replyRange } from './reply-items.ts'
import { ScoreRange } from './score-range.ts'

export const RANK = 0
export const SCORE = 1
export const LEX = 2
/** The options decide. */
export const AUTO = -1
export const FORWARD = 0
export const REVERSE = 1

/** The parsed options of a range command. */
export class Selection {
  kind: number
  direction: number
  withScores: boolean
  private offset: number
  private limit: number
  readonly ranks: RankRange
  private readonly scores: ScoreRange
  private readonly members: MemberRange

  constructor() {
    this.kind = RANK
    this.direction = FORWARD
    this.withScores = false
    this.offset = 0
    this.limit = -1
    this.ranks = new RankRange()
    this.scores = new ScoreRange()
    this.members = new MemberRange()
  }

  /** Parses range and options; the range begins at argument `at`. False after an error reply. */
  read(ctx: ServerContext, args: Args, at: number, kind: number, direction: number, store: boolean): boolean {
    this.kind = kind
    this.direction = direction
    this.withScores = false
    this.offset = 0
    this.limit = -1
    if (args.argc > at + 2 && !this.readOptions(ctx, args, at + 2, store)) return false
    if (this.kind === AUTO) this.kind = RANK
    if (this.direction === AUTO) this.direction = FORWARD
    if (this.limit !== -1 && this.kind === RANK) {
      ctx.reply.error('ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX')
      return false
    }
    if (this.withScores && this.kind === LEX) {
      ctx.reply.error('ERR syntax error, WITHSCORES not supported in combination with BYLEX')
      return false
    }
    return this.readRange(ctx, args, at)
  }

  private readOptions(ctx: ServerContext, args: Args, from: number, store: boolean): boolean {
    for (let i = from; i < args.argc; i++) {
      if (!store && args.is(i, 'WITHSCORES')) this.withScores = true
      else if (args.is(i, 'LIMIT') && i + 2 < args.argc) {
        this.offset = readLong(ctx, args, i + 1)
        if (Number.isNaN(this.offset)) return false
        this.limit = readLong(ctx, args, i + 2)
        if (Number.isNaN(this.limit)) return false
        i += 2
      } else if (this.direction === AUTO && args.is(i, 'REV')) this.direction = REVERSE
      else if (this.kind === AUTO && args.is(i, 'BYLEX')) this.kind = LEX
      else if (this.kind === AUTO && args.is(i, 'BYSCORE')) this.kind = SCORE
      else {
        ctx.reply.error(errors.syntax)
        return false
      }
    }
    return true
  }

  private readRange(ctx: ServerContext, args: Args, at: number): boolean {
    if (this.kind === RANK) return this.ranks.read(ctx, args, at, at + 1)
    const min = this.direction === REVERSE ? at + 1 : at
    const max = this.direction === REVERSE ? at : at + 1
    if (this.kind === SCORE) {
      if (this.scores.read(args, min, max)) return true
      ctx.reply.error('ERR min or max is not a float')
      return false
    }
    if (this.members.read(args, min, max)) return true
    ctx.reply.error('ERR min or max not valid string range item')
    return false
  }

  /** Finds the range in the open sorted set; the result is in `ranks`. */
  resolve(zsets: SortedSets): void {
    const reverse = this.direction === REVERSE
    if (this.kind === RANK) {
      this.ranks.resolve(zsets.length(), reverse)
      return
    }
    if (this.kind === SCORE) this.scores.ranks(zsets, this.ranks)
    else this.members.ranks(zsets, this.ranks)
    this.ranks.limit(this.offset, this.limit, reverse)
  }

  /** A range of members among different scores depends on the encoding, so a write logs its ranks. */
  isAmbiguous(zsets: SortedSets): boolean {
    if (this.kind !== LEX) return false
    zsets.at(0)
    const lowest = zsets.score
    zsets.at(zsets.length() - 1)
    return zsets.score !== lowest
  }
}

const selection = new Selection()

/** Replies with a range of the sorted set at argument 1. */
export function rangeCommand(ctx: ServerContext, args: Args, kind: number, direction: number): void {
  if (!selection.read(ctx, args, 2, kind, direction, false)) return
  ctx.brief = true
  const ref = ctx.read(args, 1, type.zset)
  if (ref === -1) return
  if (ref === 0) return ctx.reply.array(0)
  const { zsets } = ctx.values
  zsets.open(ctx.db)
  selection.resolve(zsets)
  const { ranks, withScores } = selection
  const { from, count } = ranks
  const reverse = selection.direction === REVERSE
  if (ctx.mayReplyInPieces(count, zsets.length())) {
    replyHead(ctx.reply, count, withScores)
    ctx.replyInPieces(new LargeItems(reverse ? from + count - 1 : from, count, reverse, withScores))
  } else replyRange(ctx.reply, zsets, from, count, reverse, withScores)
}

/** Replies with the number of members in a range of the sorted set at argument 1. */
export function countCommand(ctx: ServerContext, args: Args, kind: number): void {
  if (!selection.read(ctx, args, 2, kind, FORWARD, false)) return
  const ref = ctx.read(args, 1, type.zset)
  if (ref === -1) return
  if (ref === 0) return ctx.reply.integer(0)
  const { zsets } = ctx.values
  zsets.open(ctx.db)
  selection.resolve(zsets)
  ctx.reply.integer(selection.ranks.count)
}

/** Removes a range of the sorted set at argument 1. */
export function removeCommand(ctx: ServerContext, args: Args, kind: number, event: string): void {
  if (!selection.read(ctx, args, 2, kind, FORWARD, false)) return
  const ref = ctx.write(args, 1, type.zset)
  if (ref === -1) return
  if (ref === 0) return ctx.reply.integer(0)
  const { zsets } = ctx.values
  zsets.open(ctx.db)
  selection.resolve(zsets)
  const { from, count } = selection.ranks
  ctx.brief = count < BRIEF_COUNT
  if (count > 0) {
    if (selection.isAmbiguous(zsets))
      ctx
        .logAs('ZREMRANGEBYRANK')
        ?.arg(args, 1)
        .number(from)
        .number(from + count - 1)
    const emptied = count === zsets.length()
    if (emptied) ctx.db.remove()
    else zsets.removeRange(from, count)
    ctx.changed(args, 1, 'z', event)
    ctx.dirty += count - 1
    if (emptied) ctx.event(args, 1, 'g', 'del')
  }
  ctx.reply.integer(count)
}
