/** SRANDMEMBER with a negative count. */
import type { Random } from '../../../shared/ports/random.ts'
import type { ReplyWriter } from '../../../shared/resp/reply-writer.ts'
import { Draws } from '../../engine/replies/draws.ts'
import type { ValueOwner } from '../../values/value-owner.ts'
import type { Values } from '../../values/values.ts'
import { openAsSeen } from './open-set.ts'
import { replyMember } from './reply-members.ts'

export class MemberDraws extends Draws {
  private readonly seenAt: number

  /** @param seenAt members that have expired at this time are left out */
  constructor(count: bigint, random: Random, seenAt: number) {
    super(count, count, random)
    this.seenAt = seenAt
  }

  protected open({ sets }: Values, owner: ValueOwner): number {
    openAsSeen(sets, owner, this.seenAt)
    return sets.length()
  }

  protected draw({ sets }: Values, random: Random): void {
    sets.sample(random)
  }

  protected walk({ sets }: Values, position: number): number {
    return sets.walk(position)
  }

  protected reply({ sets }: Values, reply: ReplyWriter): number {
    replyMember(reply, sets)
    return sets.element.len
  }
}
