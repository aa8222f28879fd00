/**
 * LMOVEM and BLMOVEM from Redis 8.10 (Valkey has neither): move several elements from an end of one list to
 * an end of another. OBO moves them one by one, BULK as a block that keeps its order; the two differ only
 * when both ends are the same.
 *
 * Logged as an LMOVE, or as a push and a pop, which replicas and append only files of 7.2 understand; Redis
 * logs LMOVEM. Moving more than 1 GiB at once is refused.
 */
import { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { ServerContext } from '../../engine/context.ts'
import { readBlockTimeout } from '../../engine/waiting/block-timeout.ts'
import type { KeyWish } from '../../engine/waiting/key-waits.ts'
import { type } from '../../values/type-numbers.ts'
import { readAtLeast } from '../long-argument.ts'
import { popWord, pushEvent, pushWord, readEnd } from './list-end.ts'
import { A_LIST } from './list-keys.ts'
import { popped } from './pop-elements.ts'

const BYTES_MAX = 2 ** 30
const LONG_ENOUGH: KeyWish = { type: type.list, wake: 'grows', reply: 'nullArray' }

type Move = {
  /**
   * Whether to take the elements from the source's first end; whether to add them at the target's first end.
   */
  fromFirst: boolean
  toFirst: boolean
  count: number
  /** EXACTLY: move all `count` elements or none. */
  exactly: boolean
  bulk: boolean
}

/** LMOVEM; with a timeout at argument 5 (0: none), BLMOVEM. */
export function moveElements(ctx: ServerContext, args: Args, timeoutAt: number): void {
  const fromFirst = readEnd(ctx, args, 3)
  const toFirst = fromFirst === null ? null : readEnd(ctx, args, 4)
  if (fromFirst === null || toFirst === null) return
  const timeout = timeoutAt === 0 ? 0 : readBlockTimeout(ctx, args, timeoutAt)
  if (timeout === -1) return
  const move = readMove(ctx, args, timeoutAt === 0 ? 5 : 6, fromFirst, toFirst)
  if (move === null) return
  const source = ctx.write(args, 1, type.list)
  if (source === -1) return
  const { lists } = ctx.values
  if (source !== 0) lists.open(ctx.db)
  const length = source === 0 ? 0 : lists.length()
  if (length === 0 || (move.exactly && length < move.count)) {
    if (timeoutAt === 0 || !ctx.mayWait()) ctx.reply.nullArray()
    else ctx.waitForKeys(args, 1, 1, timeout, move.exactly ? LONG_ENOUGH : A_LIST)
    return
  }
  const count = Math.min(move.count, length)
  const block = takeBlock(ctx, count, length, move)
  if (block === null) return ctx.reply.error(errors.outOfRange)
  if (args.same(1, 2)) moveWithin(ctx, args, block, move)
  else if (!moveBetween(ctx, args, block, move)) return
  replyBlock(ctx, block, move.toFirst)
  const whole = count === length && args.same(1, 2)
  if (ctx.server.replicationLog.active) logMove(ctx, args, block, move, whole)
}

/** Parses the ends from argument 3 on, and the rest from argument `at` on; null after an error reply. */
function readMove(
  ctx: ServerContext,
  args: Args,
  at: number,
  fromFirst: boolean,
  toFirst: boolean,
): Move | null {
  if (args.argc === at) return { fromFirst, toFirst, count: 1, exactly: false, bulk: false }
  const exactly = args.is(at, 'EXACTLY')
  const bulk = args.argc === at + 3 && args.is(at + 2, 'BULK')
  const ordered = bulk || (args.argc === at + 3 && args.is(at + 2, 'OBO'))
  if (!ordered || (!exactly && !args.is(at, 'COUNT'))) {
    ctx.reply.error(errors.syntax)
    return null
  }
  const count = readAtLeast(ctx, args, at + 1, 1, 'ERR count should be greater than 0')
  return Number.isNaN(count) ? null : { fromFirst, toFirst, count, exactly, bulk }
}

/** Copies of the elements in the order in which they will be pushed; null when they are too large. */
function takeBlock({ values }: ServerContext, count: number, length: number, move: Move): Args | null {
  const { lists } = values
  const inListOrder = new Args(count)
  let buf: Uint8Array = Buffer.allocUnsafeSlow(64 * count)
  let at = 0
  lists.seek(move.fromFirst ? 0 : length - count)
  for (let i = 0; i < count; i++) {
    if (i > 0) lists.next()
    lists.read()
    const { bytes, off, len } = lists.element
    if (at + len > BYTES_MAX) return null
    if (at + len > buf.length) {
      const grown = Buffer.allocUnsafeSlow(2 * (at + len))
      grown.set(buf.subarray(0, at))
      buf = grown
    }
    buf.set(bytes.subarray(off, off + len), at)
    inListOrder.off[i] = at
    inListOrder.len[i] = len
    at += len
  }
  inListOrder.buf = buf
  inListOrder.argc = count
  const keepsOrder = move.bulk ? !move.toFirst : move.fromFirst
  return keepsOrder ? inListOrder : backwards(inListOrder)
}

function backwards(block: Args): Args {
  const turned = new Args(block.argc)
  turned.buf = block.buf
  turned.argc = block.argc
  for (let i = 0; i < block.argc; i++) {
    turned.off[i] = block.off[block.argc - 1 - i]!
    turned.len[i] = block.len[block.argc - 1 - i]!
  }
  return turned
}

/** Replies with the elements in their order in the target. */
function replyBlock({ reply }: ServerContext, block: Args, toFirst: boolean): void {
  const { argc } = block
  reply.array(argc)
  for (let k = 0; k < argc; k++) {
    const i = toFirst ? argc - 1 - k : k
    reply.bulk(block.buf, block.off[i]!, block.len[i]!)
  }
}

/** The most bytes that a list adds to an element. */
const ENTRY_OVERHEAD = 10

/** Moves elements within the open list. */
function moveWithin(ctx: ServerContext, args: Args, block: Args, { fromFirst, toFirst }: Move): void {
  const { lists } = ctx.values
  for (let i = 0; i < block.argc; i++) lists.drop(fromFirst)
  lists.pushAll(block, 0, toFirst)
  ctx.alsoChanged(ctx.db, args, 2, 'l', pushEvent(toFirst))
  popped(ctx, args, 1, fromFirst, block.argc)
}

/**
 * Moves elements to another list; the source must have been looked up last. False when the target holds
 * another type.
 */
function moveBetween(ctx: ServerContext, args: Args, block: Args, { fromFirst, toFirst }: Move): boolean {
  const { db } = ctx
  const { lists } = ctx.values
  const target = ctx.write(args, 2, type.list)
  if (target === -1) return false
  // The elements are in both lists for a moment.
  ctx.server.keyspace.arena.demand(block.extent() + ENTRY_OVERHEAD * block.argc)
  if (target === 0) {
    db.create(type.list, lists.sizeOf(block, 0), -1)
    lists.beginWith(db, block, 0, toFirst)
  } else {
    lists.open(db)
    lists.pushAll(block, 0, toFirst)
    db.grew()
  }
  ctx.alsoChanged(db, args, 2, 'l', pushEvent(toFirst))
  db.writeAgain(args, 1)
  lists.open(db)
  const length = lists.length()
  const all = block.argc === length
  if (!all) lists.removeRange(fromFirst ? 0 : length - block.argc, block.argc)
  popped(ctx, args, 1, fromFirst, block.argc, all)
  return true
}

/**
 * Logs commands with the same effect that never leave a list empty in between, because an empty list would
 * lose its expiry. `whole`: all elements of a list were moved within it.
 */
function logMove(ctx: ServerContext, args: Args, block: Args, move: Move, whole: boolean): void {
  const { fromFirst, toFirst } = move
  const pop = () => ctx.logAs(popWord(fromFirst))?.arg(args, 1).number(block.argc)
  const push = (elements: Args, first: boolean) => ctx.logAs(pushWord(first))?.arg(args, 2).args(elements)
  if (block.argc === 1) ctx.logAs('LMOVE')?.args(args, 1, 5)
  else if (!args.same(1, 2) || fromFirst !== toFirst) {
    push(block, toFirst)
    pop()
  } else if (whole) {
    // To keep its order when pushed at the other end, the block is reversed.
    push(backwards(block), !toFirst)
    pop()
  } else {
    pop()
    push(block, toFirst)
  }
}
