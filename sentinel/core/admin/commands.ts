/*
 * The SENTINEL subcommands that change something or vote. Each replies exactly once, and only when the change
 * is on disk: a client that reads +OK can rely on that.
 */

import { lowerCase } from '../../../shared/bytes/ascii.ts'
import type { Step } from '../context.ts'
import { mayBeElected } from '../deployment/strangers.ts'
import type { Answer, CoreCommand } from '../events.ts'
import { noteIntent, vote } from '../failover/election.ts'
import { advanceFailover, startFailover } from '../failover/failover.ts'
import { planHandover } from '../failover/planned-failover.ts'
import { selectReplica } from '../failover/selection.ts'
import { askBack } from '../monitoring/detection.ts'
import { closeLinks } from '../monitoring/links.ts'
import { NOT_SAVED } from '../saving.ts'
import { isPassive, whyPassive } from '../site/role.ts'
import { addMaster, allInstances, findReplica, sameAddress } from '../state.ts'
import type { Master } from '../types.ts'
import { globText } from './glob-text.ts'
import { relocate } from './relocate.ts'
import { askForReset } from './reset.ts'
import { configSet, debugSet, OK, setMaster } from './settings.ts'

const NO_SUCH_MASTER: Answer = { error: 'ERR No such master with that name' }
const INVALID_HOST: Answer = { error: 'ERR Invalid IP address or hostname specified' }
const NOT_AN_INTEGER: Answer = { error: 'ERR value is not an integer or out of range' }

type Handler = (step: Step, args: readonly string[]) => Answer

const HANDLERS: Record<CoreCommand, Handler> = {
  'config-set': configSet,
  debug: debugSet,
  failover,
  flushconfig: step => {
    step.persist()
    return OK
  },
  'is-master-down-by-addr': isMasterDown,
  monitor,
  relocate: relocatePrimary,
  remove,
  reset,
  set: setMaster,
  'simulate-failure': simulateFailure,
}

/** Commands whose +OK promises that the file was written. */
const SAVING = new Set<CoreCommand>(['config-set', 'flushconfig', 'monitor', 'relocate', 'remove', 'set'])

export function runCommand(step: Step, client: number, name: CoreCommand, args: readonly string[]): void {
  const reply = HANDLERS[name](step, args)
  const unsaved = SAVING.has(name) && reply === OK ? NOT_SAVED : undefined
  const votes = name === 'is-master-down-by-addr' && Array.isArray(reply)
  step.answer(client, reply, unsaved, votes ? [reply[0]!, '*', 0] : undefined)
}

function isMasterDown(step: Step, args: readonly string[]): Answer {
  const { state } = step
  const [host, portText, epochText, candidate] = args as [string, string, string, string]
  const port = integer(portText)
  const epoch = integer(epochText)
  if (port === null || epoch === null) return NOT_AN_INTEGER
  const master = findByAddress(step, host, port)
  if (master === null || isPassive(master)) return [0, '*', 0]
  const wantsVote = candidate !== '*'
  if (wantsVote && !mayBeElected(step, master, candidate)) return [0, '*', 0]
  if (wantsVote) vote(step, master, epoch, candidate)
  else noteIntent(step, master, epoch)
  askBack(step, master)
  const down = master.primary.sdown && !state.tilt ? 1 : 0
  if (!wantsVote || master.leader === '') return [down, '*', 0]
  return [down, master.leader, master.leaderEpoch]
}

function findByAddress(step: Step, host: string, port: number): Master | null {
  for (const master of step.state.masters.values()) {
    if (sameAddress(step.state, master.primary.host, master.primary.port, host, port)) return master
  }
  return null
}

function integer(text: string): number | null {
  if (!/^(0|-?[1-9]\d{0,15})$/.test(text)) return null
  const value = Number(text)
  return Number.isSafeInteger(value) ? value : null
}

function monitor(step: Step, args: readonly string[]): Answer {
  const { state } = step
  const [name, host, portText, quorumText] = args as [string, string, string, string]
  const quorum = integer(quorumText)
  if (quorum === null) return { error: 'ERR Invalid quorum' }
  const port = integer(portText)
  if (port === null) return { error: 'ERR Invalid port' }
  if (!state.environment.canResolve(host, state.resolveHostnames)) return INVALID_HOST
  const reason = addMaster(step.state, name, host, port, quorum, step.now)
  if (typeof reason === 'string') return { error: `ERR ${reason}` }
  step.persist()
  step.event('warning', '+monitor', reason, reason.primary, `quorum ${quorum}`)
  return OK
}

function relocatePrimary(step: Step, args: readonly string[]): Answer {
  const { state } = step
  const [name, host, portText, ...options] = args as [string, string, string]
  const master = state.masters.get(name)
  if (master === undefined) return NO_SUCH_MASTER
  if (isPassive(master)) return { error: `ERR ${whyPassive(master)}` }
  const forgets = options.length > 0
  if (forgets && lowerCase(options.join(' ')) !== 'forget') return { error: 'ERR syntax error' }
  const port = integer(portText)
  if (port === null || port < 1 || port > 65_535) return { error: 'ERR Invalid port' }
  if (!state.environment.canResolve(host, state.resolveHostnames)) return INVALID_HOST
  relocate(step, master, host, port, forgets)
  return OK
}

function remove(step: Step, args: readonly string[]): Answer {
  const master = step.state.masters.get(args[0]!)
  if (master === undefined) return NO_SUCH_MASTER
  step.persist()
  step.event('warning', '-monitor', master, master.primary)
  for (const inst of allInstances(master)) closeLinks(step, master, inst)
  step.state.masters.delete(master.name)
  return OK
}

function reset(step: Step, args: readonly string[]): Answer {
  let count = 0
  for (const master of step.state.masters.values()) {
    if (!globText(args[0]!, master.name)) continue
    count++
    askForReset(step, master)
  }
  return count
}

function failover(step: Step, args: readonly string[]): Answer {
  const master = step.state.masters.get(args[0]!)
  if (master === undefined) return NO_SUCH_MASTER
  const option = args[1] === undefined ? undefined : lowerCase(args[1])
  const named = option === 'to' && args.length === 4
  if (option !== undefined && option !== 'coordinated' && !named) {
    return { error: 'ERR Unknown failover option specified' }
  }
  // With this code, a primary that shuts down asks the next sentinel.
  if (master.isUnlisted) return { error: 'NOGOODSLAVE This sentinel is no member of the deployment' }
  if (isPassive(master)) return { error: `NOGOODSLAVE ${whyPassive(master)}` }
  const handover = planHandover(master, option !== undefined)
  if (handover === null) return { error: 'NOGOODPRIMARY Primary does not support FAILOVER command' }
  if (master.failoverState !== 'none') return { error: 'INPROG Failover already in progress' }
  const successor = named ? findReplica(step.state, master, args[2]!, Number(args[3])) : null
  if (successor === undefined || selectReplica(step.state, master, step.now, successor) === null) {
    return { error: 'NOGOODSLAVE No suitable replica to promote' }
  }
  step.log('notice', `Executing user requested FAILOVER of '${master.name}'`)
  startFailover(step, master, true)
  master.handover = handover
  master.successor = successor
  advanceFailover(step, master)
  return OK
}

function simulateFailure(step: Step, args: readonly string[]): Answer {
  for (const arg of args) {
    const mode = lowerCase(arg)
    if (mode === 'help') return ['crash-after-election', 'crash-after-promotion']
    if (mode === 'crash-after-election') step.state.crashAfterElection = true
    else if (mode === 'crash-after-promotion') step.state.crashAfterPromotion = true
    else return { error: 'ERR Unknown failure simulation specified' }
    const moment =
      mode === 'crash-after-election'
        ? 'being successfully elected as failover leader'
        : 'promoting the selected replica to master'
    step.log('warning', `Failure simulation: this Sentinel will crash after ${moment}`)
  }
  return OK
}
