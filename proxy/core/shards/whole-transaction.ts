/**
 * A transaction that has arrived whole, from MULTI to EXEC, and stays in one slot. It needs no task, and is
 * pipelined like a single request: its EXEC is the call in the output's queue. The earlier replies are kept
 * until that one's arrives, so after a redirect all of it can begin anew at another shard.
 */

import { type CommandEntry, flagBit } from '../../../shared/command/entry.ts'
import { conditionKeys } from '../../../shared/command/exec-conditions.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { Call, isErrorReply, type Prelude } from './call.ts'
import type { Leg } from './leg.ts'
import type { Legs } from './legs.ts'
import { commonSlotOf, databaseSlotOf, slotOfCondition } from './routes.ts'
import type { ClientContext } from './task.ts'

/** A larger one takes long enough for a round trip of its own. */
const REQUESTS_MAX = 256
const BYTES_MAX = 64 * 1024
/** Scripts may have to be loaded first, and the leg would take a queued BLPOP for one that blocks. */
const UNFIT = flagBit.blocking | flagBit.no_mandatory_keys

export class WholeTransaction implements Prelude {
  readonly requests: readonly Args[]
  readonly slot: number
  /** Those of the last attempt, without EXEC. */
  private calls: Call[] = []

  private constructor(requests: readonly Args[], slot: number) {
    this.requests = requests
    this.slot = slot
  }

  /** Takes it from the input, which is at its MULTI. If it is of another kind, the input stays as it is. */
  static take({ input, shards, state }: ClientContext): WholeTransaction | null {
    const requests = [input.take()]
    let slot = -1
    let bytes = 0
    for (let args = input.peek(); args !== null && requests.length < REQUESTS_MAX; args = input.peek()) {
      const entry = shards.routes.find(args)
      if (entry?.name === 'exec' && slot >= 0 && staysInSlot(slot, args, state.db)) {
        requests.push(input.take())
        return new WholeTransaction(requests, slot)
      }
      const own = isQueuedByKeys(entry) ? (databaseSlotOf(entry, state.db) ?? commonSlotOf(entry, args)) : -1
      bytes += args.extent()
      if (own < 0 || (slot >= 0 && own !== slot) || bytes > BYTES_MAX) break
      slot = own
      requests.push(input.take())
    }
    input.putBack(requests)
    return null
  }

  /** If a server has refused MULTI, it has run the requests that it has answered one by one. */
  get mayHaveRun(): boolean {
    return this.calls[0]?.isAnswered === true && isErrorReply(this.calls[0].reply)
  }

  send(legs: Legs, leg: Leg, exec: Call): void {
    const { requests } = this
    this.calls = []
    for (let i = 0; i < requests.length - 1; i++) {
      const call = new Call(exec.slot)
      call.isOrdered = exec.isOrdered
      call.leadsTo = exec
      // ASKING has to precede MULTI.
      call.askAt = exec.askAt
      exec.askAt = ''
      this.calls.push(legs.send(leg, requests[i]!, call))
    }
    legs.send(leg, requests.at(-1)!, exec)
  }

  repliesWith(piece: Uint8Array): Uint8Array {
    return Buffer.concat([...this.calls.map(({ reply }) => reply), piece])
  }
}

/** Whether that EXEC is well-formed, and none of its conditions is in another slot. */
function staysInSlot(slot: number, exec: Args, db: number): boolean {
  return conditionKeys(exec)?.every(at => slotOfCondition(exec, at, db) === slot) === true
}

function isQueuedByKeys(entry: CommandEntry | null): entry is CommandEntry {
  if (entry === null || (entry.flags & UNFIT) !== 0) return false
  return entry.route === 'keys' || entry.route!.startsWith('split')
}
