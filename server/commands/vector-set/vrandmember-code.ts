/** Runs VRANDMEMBER. */

import type { Random } from '../../../shared/ports/random.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { errors, wrongArity } from '../../../shared/resp/errors.ts'
import type { ReplyWriter } from '../../../shared/resp/reply-writer.ts'
import type { ServerContext } from '../../engine/context.ts'
import { Draws } from '../../engine/replies/draws.ts'
import type { ValueOwner } from '../../values/value-owner.ts'
import type { Values } from '../../values/values.ts'
import type { VectorSet } from '../../values/vector-set/vector-set.ts'
import { chosen, WALK_FROM } from '../set/selection.ts'
import { readSet } from './lookup.ts'
import { replyName, replyNames } from './reply-elements.ts'

export function runVrandmember(ctx: ServerContext, args: Args): void {
  const { reply, random } = ctx
  if (args.argc > 3) return reply.error(wrongArity('vrandmember'))
  if (args.argc === 2) {
    const set = readSet(ctx, args)
    if (set === null) reply.null()
    else replyName(reply, set, set.elementOf(random.below(set.size)))
    return
  }
  const count = args.int64(2)
  if (count === null) return reply.error('ERR COUNT value is not an integer')
  if (count === -(2n ** 63n)) return reply.error(errors.outOfRange)
  const set = count === 0n ? null : readSet(ctx, args)
  if (set === null) reply.array(0)
  else if (count < 0n) ctx.replyDraws(new NameDraws(-count, -count, random), set.size)
  else {
    const nodes = distinctNodes(random, Math.min(Number(count), set.size), set.size)
    replyNames(
      ctx,
      set,
      nodes.map(node => set.elementOf(node)),
    )
  }
}

function distinctNodes(random: Random, count: number, size: number): number[] {
  if (count * WALK_FROM <= size) {
    const drawn = new Set<number>()
    while (drawn.size < count) drawn.add(random.below(size))
    return [...drawn]
  }
  const nodes: number[] = []
  for (let node = 0; nodes.length < count; node++)
    if (chosen(random, count - nodes.length, size - node)) nodes.push(node)
  return nodes
}

class NameDraws extends Draws {
  private set!: VectorSet
  private node = 0

  protected open({ vectorSets }: Values, owner: ValueOwner): number {
    this.set = vectorSets.open(owner)
    return this.set.size
  }

  protected draw(_: Values, random: Random): void {
    this.node = random.below(this.set.size)
  }

  protected walk(_: Values, position: number): number {
    this.node = position
    return position < this.set.size ? position + 1 : -1
  }

  protected reply(_: Values, reply: ReplyWriter): number {
    return replyName(reply, this.set, this.set.elementOf(this.node))
  }
}
