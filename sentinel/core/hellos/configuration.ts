/*
 * Adopts the configuration in a hello: the address of the primary, and its epoch. The highest epoch wins.
 *
 * Departs from Redis. The servers must bear the address out, because it gets auth-pass and our clients, and a
 * redis-sentinel repeats whatever it was told. And two forced failovers at the same moment can lead to two
 * addresses with one epoch, about which Redis's sentinels would disagree for ever; here the smaller one wins.
 */
import type { Step } from '../context.ts'
import { backing, belongs } from '../deployment/standing.ts'
import { requestInfo } from '../failover/failover.ts'
import { clearFailover, switchMaster } from '../failover/switch.ts'
import { queueReconfScript } from '../scripts.ts'
import { isPassive } from '../site/role.ts'
import {
  addressKey,
  createInstance,
  currentAddress,
  findReplica,
  hasCurrentInfo,
  sameAddress,
  serversOf,
} from '../state.ts'
import type { Instance, Master } from '../types.ts'
import type { Hello } from './hello.ts'

/** Hearsay may be this many epochs ahead of us. */
const HEARSAY_STEP_MAX = 1000
/** An address in doubt makes us ask a server for INFO at most this often, ms. */
const ASK_AGAIN_MS = 100

export function raiseEpoch(step: Step, master: Master, epoch: number): void {
  if (epoch <= step.state.currentEpoch) return
  step.state.currentEpoch = epoch
  step.persist()
  step.event('warning', '+new-epoch', master, null, String(epoch))
}

/** Follows the last hello that a peer is known to have sent. */
export function followPeer(step: Step, master: Master, peer: Instance): void {
  const { helloMasterHost: host, helloMasterPort: port, helloConfigEpoch: epoch } = peer
  if (isPassive(master)) return
  if (!replacesOurs(step, master, host, port, epoch)) return
  if (findReplica(step.state, master, host, port)?.deployment?.isStranger) return askServers(step, master)
  // We were away while every server was replaced by one at a new address. None that we know is left to bear
  // the hello out, so when all of them are down, the word of a peer that has logged in is enough.
  const isOnlyWitness = serversOf(master).every(({ sdown }) => sdown)
  const isBelieved = peer.helloOfStranger
    ? isInCharge(step, master, host, port)
    : isOnlyWitness || isOfTheSet(step, master, host, port)
  if (isBelieved) {
    adopt(step, master, peer, host, port, epoch)
    return
  }
  askServers(step, master)
  // The servers' next INFO will tell.
  if (isOfTheSet(step, master, host, port)) return
  const named = JSON.stringify(addressKey(host.slice(0, 200), port))
  const why = `no server of '${master.name}' that we know follows it`
  step.warnRarely('unknown primary', `A sentinel names ${named} as the primary, but ${why}`)
}

/** A server's INFO has arrived, which may bear out an address that a peer has just named. */
export function followPeersAgain(step: Step, master: Master): void {
  for (const peer of master.sentinels.values()) {
    const recent = step.now - peer.lastHelloReceived < step.state.periods.publish
    const least = master.configEpoch + Number(master.record === null)
    if (recent && peer.helloConfigEpoch >= least) followPeer(step, master, peer)
  }
}

/** Follows a hello that anybody may have published, if the servers show the failover that it reports. */
export function followHearsay(step: Step, master: Master, hello: Hello): void {
  const { masterHost: host, masterPort: port, configEpoch: epoch } = hello
  if (isPassive(master)) return
  if (epoch <= master.configEpoch || epoch > step.state.currentEpoch + HEARSAY_STEP_MAX) return
  if (master.failoverState !== 'none' && master.failoverState !== 'wait_start') return
  if (!hasTakenOver(step, master, host, port)) {
    askServers(step, master)
    return
  }
  raiseEpoch(step, master, epoch)
  const sender = createInstance('sentinel', hello.runId, hello.host, hello.port, step.now)
  adopt(step, master, sender, host, port, epoch)
}

function replacesOurs(step: Step, master: Master, host: string, port: number, epoch: number): boolean {
  if (epoch !== master.configEpoch) return epoch > master.configEpoch
  const theirs = findReplica(step.state, master, host, port)
  if (theirs === undefined) return false
  // The file of a new sentinel may name any server, and there may never have been a failover.
  const lead = backing(step.state, master, theirs) - backing(step.state, master, currentAddress(master))
  if (lead !== 0 || epoch === 0) return lead > 0
  const key = (inst: Instance) => addressKey(step.state.environment.addressOf(inst.host), inst.port)
  return key(theirs) < key(currentAddress(master))
}

/** Whether we know a server at this address, or one that we know follows it. */
function isOfTheSet(step: Step, master: Master, host: string, port: number): boolean {
  return serversOf(master).some(server => {
    return sameAddress(step.state, server.host, server.port, host, port) || follows(step, server, host, port)
  })
}

/** Whether it is the primary already, by our view or by the servers'. A stranger must cause no failover. */
function isInCharge(step: Step, master: Master, host: string, port: number): boolean {
  return (
    sameAddress(step.state, master.primary.host, master.primary.port, host, port) ||
    serversOf(master).some(server => follows(step, server, host, port)) ||
    hasTakenOver(step, master, host, port)
  )
}

function follows(step: Step, server: Instance, host: string, port: number): boolean {
  if (!hasCurrentInfo(server) || server.roleReported !== 'slave') return false
  return sameAddress(step.state, server.masterHost, server.masterPort, host, port)
}

function actsAsPrimary(server: Instance): boolean {
  return !server.sdown && hasCurrentInfo(server) && server.roleReported === 'master'
}

/** Whether the servers themselves report that the one at this address has replaced our primary. */
function hasTakenOver(step: Step, master: Master, host: string, port: number): boolean {
  const { primary } = master
  if (sameAddress(step.state, primary.host, primary.port, host, port)) return false
  const named = findReplica(step.state, master, host, port)
  if (named === undefined) {
    const fallen = primary.sdown || primary.roleReported === 'slave'
    return fallen && serversOf(master).some(each => each.masterLinkUp && follows(step, each, host, port))
  }
  // An old primary that restarts also calls itself a primary, so the role alone shows nothing. We must have
  // seen this very process as a replica, or a server must follow it.
  const promoted = named.runId !== '' && named.replicaRunId === named.runId
  const followed = serversOf(master).some(each => follows(step, each, host, port))
  return actsAsPrimary(named) && belongs(step.state, master, named) && (promoted || followed)
}

function askServers(step: Step, master: Master): void {
  for (const server of serversOf(master)) {
    if (!server.infoPending && step.now - server.lastInfoSent >= ASK_AGAIN_MS)
      requestInfo(step, master, server)
  }
}

function adopt(step: Step, master: Master, from: Instance, host: string, port: number, epoch: number): void {
  const { state } = step
  master.configEpoch = epoch
  master.configIsOurs = false
  // Our next failover must be able to replace it.
  state.currentEpoch = Math.max(state.currentEpoch, epoch)
  if (sameAddress(state, master.primary.host, master.primary.port, host, port)) {
    step.persist()
    // We are failing over in epoch 5, and a peer names our present primary with config epoch 6. Our result
    // would be older than that, so the failover ends.
    if (master.failoverState !== 'none' && master.failoverEpoch <= epoch) clearFailover(step, master)
    return
  }
  step.event('warning', '+config-update-from', master, from)
  queueReconfScript(step, master, 'observer', master.primary, host, port)
  switchMaster(step, master, host, port)
}
