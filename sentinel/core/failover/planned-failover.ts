/*
 * A planned failover of a healthy primary. Redis promotes a replica without involving the primary, and what
 * clients write there meanwhile is lost. Here the primary is asked to hand over: it pauses writes, waits
 * until the chosen replica has everything, and the two exchange roles (FAILOVER). The pause of FAILOVER ends
 * at that point, so we first request another one, which delays writes until their clients are disconnected;
 * the clients then ask us for the new primary.
 *
 * These are the commands that Valkey 9's SENTINEL FAILOVER name COORDINATED sends. Valkey first elects a
 * leader; here the primary itself makes sure that there is only one handover at a time, so a single sentinel
 * can do it.
 */
import { type ErrorReply, isError, type Reply } from '../../../shared/resp/reply.ts'
import type { Step } from '../context.ts'
import { commandName } from '../context.ts'
import { type ListedReplica, listedReplicas } from '../monitoring/listed-replicas.ts'
import { announced, sameAddress } from '../state.ts'
import type { Handover, Instance, Master } from '../types.ts'

/** The primary gives up this long before we do, ms. */
const GIVE_UP_MS = 1000
/** How long clients may connect to the new primary before it gets other work, ms. */
const MOVING_MS = 200

/**
 * How a failover begins that a client requested; null: it requires a handover, and the primary does not
 * support it. A real redis-server is asked only if required, because its users' ACL may allow only the
 * classic commands.
 */
export function planHandover({ primary }: Master, demanded: boolean): Handover | null {
  const well = !primary.sdown && primary.command.connected && primary.roleReported === 'master'
  const able = well && /^master_failover_state:/m.test(primary.info)
  if (demanded) return able ? 'demanded' : null
  return able && /^holdfast_version:/m.test(primary.info) ? 'preferred' : 'no'
}

/** Asks the primary to hand over. Returns whether the request could be sent. */
export function askToHandOver(step: Step, master: Master, chosen: Instance, patience: number): boolean {
  const { primary } = master
  const named = (name: string) => commandName(master, primary, name)
  const { host, port } = asListed(step, primary, chosen)
  const timeout = Math.max(patience / 2, patience - GIVE_UP_MS)
  return step.send(primary, 'handover', [
    [named('MULTI')],
    [named('CLIENT'), 'PAUSE', String(patience), 'WRITE'],
    [named('FAILOVER'), 'TO', host, String(port), 'TIMEOUT', String(Math.ceil(timeout))],
    [named('EXEC')],
  ])
}

/** The address of the replica in the primary's INFO, by which the primary knows it. */
function asListed(step: Step, primary: Instance, { host, port }: Instance): ListedReplica {
  const listed = listedReplicas(primary.info)
  return listed.find(each => sameAddress(step.state, each.host, each.port, host, port)) ?? { host, port }
}

/** Whether writes are paused there: a hello would have to wait, and so would everything we send after it. */
export function holdsWrites(master: Master, inst: Instance): boolean {
  if (inst !== master.primary || master.failoverState !== 'wait_promotion') return false
  return master.handover !== 'no' || master.primaryPaused
}

/** Why the primary does not hand over; null: it has begun. */
export function refusalOf(reply: Reply): ErrorReply | null {
  if (isError(reply)) return reply
  return (Array.isArray(reply) ? reply.find(isError) : null) ?? null
}

/** Ends the pause for the primary's clients. */
export function endPause(step: Step, master: Master): void {
  const { primary } = master
  step.send(primary, 'slaveof', [[commandName(master, primary, 'CLIENT'), 'UNPAUSE']])
}

/**
 * The roles have been exchanged: the old primary disconnects its clients. The promoted one does not: clients
 * that read there may continue.
 */
export function settleHandover(step: Step, master: Master, promoted: Instance): void {
  const { primary } = master
  const named = (name: string) => commandName(master, primary, name)
  const transaction = [
    [named('MULTI')],
    [named('SLAVEOF'), announced(step.state, promoted.host), String(promoted.port)],
    [named('CLIENT'), 'KILL', 'TYPE', 'normal'],
    [named('CLIENT'), 'KILL', 'TYPE', 'pubsub'],
    [named('CLIENT'), 'UNPAUSE'],
    [named('EXEC')],
  ]
  // The connections close at the end of the server's turn, which must not include a write to the disk. But a
  // server that shuts down does not wait for a second request; those with `quorum_mode` announce a shutdown.
  const stays = primary.shutdownAt === 0 && /^quorum_mode:/m.test(primary.info)
  if (stays) step.send(primary, 'dismissal', transaction)
  else step.send(primary, 'slaveof', [...transaction, [named('CONFIG'), 'REWRITE']])
  promoted.reconfSentTime = 0
}

/** Has a server save its role. Returns whether the request could be sent. */
export function rewriteConfig(step: Step, master: Master, server: Instance): boolean {
  return step.send(server, 'slaveof', [[commandName(master, server, 'CONFIG'), 'REWRITE']])
}

/**
 * Whether the other replicas may be reconfigured: the old primary's clients must connect to the new one
 * first. Then the new primary also saves its role, which delays it by some milliseconds.
 */
export function clientsHaveMoved(step: Step, master: Master, promoted: Instance): boolean {
  if (master.handover === 'no' || promoted.reconfSentTime !== 0) return true
  if (step.now - master.failoverStateTime < MOVING_MS) return false
  if (rewriteConfig(step, master, promoted)) promoted.reconfSentTime = step.now
  return true
}
