/*
 * A crashed primary that starts again while it is being replaced, or soon after (crash.ts). It believes that
 * it is the primary, and every write that it takes will be lost; had we waited for down-after, it would have
 * stayed the primary and kept them. So each sentinel tries its address with every tick and, while it loads,
 * sends it a PING with every tick. With its first PONG it is made a replica.
 *
 * That needs none of the proof that repairs.ts waits for: a process that refused connections or was loading a
 * moment ago cannot have been promoted by anybody.
 */
import { isError, type Reply } from '../../../shared/resp/reply.ts'
import { commandName, type Step } from '../context.ts'
import { currentAddress, hasCurrentInfo } from '../state.ts'
import { generationOf, leads } from '../sync-set.ts'
import type { Instance, Master } from '../types.ts'
import { promotionPatience, requestInfo } from './failover.ts'
import { pointAt } from './reconf.ts'

/** A process that served nothing this long ago has just begun to, ms. */
const JUST_STARTED_MS = 1000

/**
 * The crashed primary is back after we have ordered a promotion, and before that is confirmed. If the
 * promotion succeeds, the writes that it takes now are lost; if it fails, this is still the primary. So it
 * keeps its role, and its writes are paused until we know.
 */
export function holdReturned(step: Step, master: Master, inst: Instance): void {
  if (inst !== master.primary || inst.crash === null || generationOf(master) > 0) return
  if (master.failoverState !== 'wait_promotion' || master.handover !== 'no') return
  const pause = [commandName(master, inst, 'CLIENT'), 'PAUSE', String(promotionPatience(master)), 'WRITE']
  master.primaryPaused = step.send(inst, 'slaveof', [pause])
}

/** A reply to PING has arrived. */
export function demoteReturned(step: Step, master: Master, inst: Instance, reply: Reply): void {
  const { crash } = inst
  if (crash === null) return
  if (isError(reply) && reply.error.startsWith('LOADING')) {
    crash.idleAt = inst.lastPingTime
    return
  }
  inst.crash = null
  const successor = currentAddress(master)
  if (successor === inst || step.state.tilt || step.now - crash.idleAt > JUST_STARTED_MS) return
  if (!hasCurrentInfo(inst) || inst.roleReported !== 'master' || !serves(successor)) return
  if (leads(master, inst, step.now) || !pointAt(step, master, inst, successor)) return
  requestInfo(step, master, inst)
  if (inst.kind === 'slave') step.event('notice', '+convert-to-slave', master, inst)
}

/** Its command link may be down for a moment, because the promotion has closed it. */
function serves({ sdown, refusedSince, roleReported }: Instance): boolean {
  return !sdown && refusedSince === 0 && roleReported === 'master'
}
