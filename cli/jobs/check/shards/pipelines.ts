/**
 * Finds the writes whose order `pipeline-order release` would give up: a plain value that follows a write of
 * another slot in one pipeline. MONITOR shows no pipelines, but their requests follow each other faster than
 * a reply could have made its way to the client.
 */

import { Kind, kindOf } from '../../../../proxy/core/shards/order.ts'
import { routedArguments } from '../../../../server/engine/request-slot.ts'
import { slotOfDatabase } from '../../../../shared/bytes/key-slot.ts'
import { slotOfArgument } from '../../../../shared/command/argument-slot.ts'
import { type CommandEntry, flagBit } from '../../../../shared/command/entry.ts'
import type { Args } from '../../../../shared/resp/args.ts'
import { type Objection, spelling } from './judge.ts'

/** A round trip takes longer, even on loopback. */
const PIPELINED_US = 25

export class Pipelines {
  private last: { readonly entry: CommandEntry; readonly key: string; readonly slot: number } | null = null
  private heardAtUs = Number.NEGATIVE_INFINITY
  private isInTransaction = false
  private readonly object: (objection: Objection) => void

  constructor(object: (objection: Objection) => void) {
    this.object = object
  }

  request(entry: CommandEntry, args: Args, db: number, atUs: number): void {
    const last = atUs - this.heardAtUs <= PIPELINED_US ? this.last : null
    const { flags, name } = entry
    this.heardAtUs = atUs
    this.last = last
    if (/^(multi|exec|discard|reset)$/.test(name)) this.isInTransaction = name === 'multi'
    const { at, count } = routedArguments(entry, args)
    if (count === 0 || (flags & (flagBit.write | flagBit.no_mandatory_keys)) === 0) return
    const [key, slot] = [args.text(at[0]!), db === 0 ? slotOfArgument(args, at[0]!) : slotOfDatabase(db)]
    const kind = this.isInTransaction ? Kind.acquire : kindOf(entry, args)
    if (kind !== Kind.read) this.last = kind < Kind.acquire ? { entry, key, slot } : null
    if (last === null || last.slot === slot || kind !== Kind.value) return
    const subject = `${spelling(entry)} after ${spelling(last.entry)}`
    this.object({ reason: 'order', subject, keys: [last.key, key] })
  }
}
