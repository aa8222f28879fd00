/** HRANDFIELD without a count or with a negative one. Skips expired fields. */

import type { Random } from '../../../shared/ports/random.ts'
import type { ReplyWriter } from '../../../shared/resp/reply-writer.ts'
import { Draws } from '../../engine/replies/draws.ts'
import { hasPassed } from '../../values/has-passed.ts'
import type { ValueOwner } from '../../values/value-owner.ts'
import type { Values } from '../../values/values.ts'
import { replyField } from './reply-fields.ts'

export class FieldDraws extends Draws {
  private readonly withValues: boolean
  /** Fields that had expired by this time are skipped; 0: none is. */
  private readonly seenAt: number

  constructor(count: bigint, withValues: boolean, seenAt: number, resp3: boolean, random: Random) {
    super(count, withValues && !resp3 ? 2n * count : count, random)
    this.withValues = withValues
    this.seenAt = seenAt
  }

  protected open({ hashes }: Values, owner: ValueOwner): number {
    hashes.open(owner)
    return hashes.length()
  }

  protected draw({ hashes }: Values, random: Random): void {
    hashes.sample(random)
  }

  protected walk({ hashes }: Values, position: number): number {
    return hashes.walk(position)
  }

  protected reply({ hashes }: Values, reply: ReplyWriter): number {
    if (hashes.expiry !== 0 && hasPassed(hashes.expiry, this.seenAt)) return -1
    replyField(reply, hashes, this.withValues)
    return hashes.element.len + (this.withValues ? hashes.value.len : 0)
  }
}
