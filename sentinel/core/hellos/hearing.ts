/*
 * What a hello may change, which depends on how it arrived.
 *
 * - On our own port it comes from a client with a sentinel's rights; in a proof (proof.ts), from a holder of
 *   one of our passwords. Such a hello adds or moves its sender, raises the epoch, brings a configuration.
 * - A stranger (engine/strangers.ts) on our port may be a peer without a password, or anybody. It is added or
 *   moved only if a server has carried its hello too, because proxies log in to our peers.
 * - On a server's channel it is hearsay, because a redis-server lets applications publish there. It makes us
 *   ask for a proof, and its configuration counts only if the servers show that failover (configuration.ts).
 *
 * Departs from Redis, which believes every hello.
 */
import {
  FOR_SERVER,
  IS_BUSY,
  ROLE_CHANGED,
  SHUTTING_DOWN,
  SLOW_WORK,
} from '../../../shared/replication/hello.ts'
import type { Step } from '../context.ts'
import { mirrorPeer } from '../deployment/mirror.ts'
import { admits, noteBadge } from '../deployment/strangers.ts'
import type { LinkId } from '../events.ts'
import { leaderGreeted, noteWithdrawal, WITHDRAWN } from '../failover/election.ts'
import { noteShutdown } from '../monitoring/crash.ts'
import { noteBusy, noteSlowWork, speaksForItself } from '../monitoring/detection.ts'
import { roleChanged } from '../monitoring/info.ts'
import { addressKey } from '../state.ts'
import type { Instance, Master } from '../types.ts'
import { followHearsay, followPeer, raiseEpoch } from './configuration.ts'
import { type Badge, type Hello, parseBadge, parseHello } from './hello.ts'
import { noteMachines } from './machines.ts'
import { findOrAddPeer, knownPeer } from './peers.ts'
import { answerChallenge, CHALLENGE, challenge, PROOF, provenHello } from './proof.ts'

/** No set has held this many more elections than we know of, and epochs end at 2^53. */
const EPOCH_STEP_MAX = 2 ** 40
const MESSAGE_MAX = 4096
const OVERHEARD_MAX = 256
/** A sender that stays unproven for this long is named in the log, ms. */
const UNPROVEN_MS = 10_000

/** A client's PUBLISH to us. anonymous: it has shown no password. ofStranger: and it is remote. */
export function hearOnPort(step: Step, text: string, anonymous: boolean, ofStranger: boolean): void {
  if (text.startsWith(IS_BUSY)) return noteBusy(step, text.slice(IS_BUSY.length))
  if (text.startsWith(WITHDRAWN)) return noteWithdrawal(step, text.slice(WITHDRAWN.length))
  const badge = parseBadge(text)
  const hello = badge?.hello ?? readHello(step, text)
  const master = hello === null ? undefined : step.state.masters.get(hello.masterName)
  if (hello === null || master === undefined) return
  if (anonymous && step.state.sentinelPass !== '' && knownPeer(step, master, hello) === undefined) {
    const why = 'it would get sentinel-pass, and our own port asks for no password'
    step.warnRarely('anonymous hello', `${senderOf(hello)} is not added: ${why}`)
    return
  }
  if (ofStranger && knownPeer(step, master, hello) === undefined && !master.overheard.has(nameOf(hello)))
    return
  if (badge !== null) return hearBadge(step, master, ofStranger ? { ...badge, record: null } : badge, true)
  if (!admits(step, master, hello)) return
  const peer = believe(step, master, hello, ofStranger)
  peer.lastHelloReceived = step.now
  leaderGreeted(step, master, peer)
}

/** A message on the channel of a server. */
export function hearOnServer(step: Step, link: LinkId, text: string): void {
  const owner = step.state.links.get(link)
  if (owner === undefined) return
  const { master, instance } = owner
  instance.pubsub.lastActivity = step.now
  if (instance.isRemote && text !== ROLE_CHANGED && !text.startsWith(IS_BUSY)) return
  // The count of servers and down-after are a sentinel's messages to that server.
  if (text.length > MESSAGE_MAX || text.startsWith(FOR_SERVER)) return
  const badge = parseBadge(text)
  if (badge !== null) {
    if (speaksForItself(instance)) hearBadge(step, master, badge, false)
  } else if (text === ROLE_CHANGED) roleChanged(step, master, instance)
  else if (text === SHUTTING_DOWN) noteShutdown(step, instance)
  else if (text.startsWith(SLOW_WORK)) noteSlowWork(step, instance, Number(text.slice(SLOW_WORK.length)))
  else if (text.startsWith(IS_BUSY)) {
    if (speaksForItself(instance)) noteBusy(step, text.slice(IS_BUSY.length))
  } else if (text.startsWith(CHALLENGE)) answerChallenge(step, master, instance, text)
  else if (text.startsWith(PROOF)) {
    const hello = provenHello(step, master, text)
    if (hello !== null && isUsable(step, hello) && admits(step, master, hello)) believe(step, master, hello)
  } else {
    const hello = readHello(step, text)
    if (hello?.masterName === master.name && admits(step, master, hello))
      consider(step, master, instance, hello)
  }
}

function hearBadge(step: Step, master: Master, badge: Badge, isOnPort: boolean): void {
  const { hello, record } = badge
  if (master.deploymentId === '' || hello.masterName !== master.name || !isUsable(step, hello)) return
  noteBadge(step, master, badge, isOnPort)
  if (isOnPort) noteMachines(master, hello.runId, badge.machines)
  if (isOnPort && record !== null) mirrorPeer(step, master, hello, record)
}

function readHello(step: Step, text: string): Hello | null {
  const hello = parseHello(text)
  if (hello !== null) return isUsable(step, hello) ? hello : null
  const shown = JSON.stringify(text.slice(0, 200))
  step.warnRarely('malformed hello', `Ignoring a malformed hello message: ${shown}`)
  return null
}

function isUsable(step: Step, hello: Hello): boolean {
  if (hello.runId === step.state.myid) return false
  const epoch = Math.max(hello.currentEpoch, hello.configEpoch)
  if (epoch - step.state.currentEpoch <= EPOCH_STEP_MAX) return true
  step.warnRarely('epoch', `${senderOf(hello)} is ignored: its epoch ${epoch} is too far ahead of ours`)
  return false
}

/** Returns the sender. */
function believe(step: Step, master: Master, hello: Hello, ofStranger = false): Instance {
  const peer = findOrAddPeer(step, master, hello)
  if (master.unproven === hello.runId) master.unproven = ''
  raiseEpoch(step, master, hello.currentEpoch)
  peer.helloEpoch = hello.currentEpoch
  peer.helloConfigEpoch = hello.configEpoch
  peer.helloMasterHost = hello.masterHost
  peer.helloMasterPort = hello.masterPort
  peer.helloOfStranger = ofStranger
  followPeer(step, master, peer)
  return peer
}

function consider(step: Step, master: Master, server: Instance, hello: Hello): void {
  const peer = knownPeer(step, master, hello)
  if (peer === undefined) noteUnproven(step, master, hello)
  else if ((greetsUs(step, peer) && !peer.helloOfStranger) || !hasNews(step, master, hello)) return
  challenge(step, master, server, hello.runId)
  // A peer that reaches us will tell us itself.
  if (peer !== undefined || ![...master.sentinels.values()].some(each => greetsUs(step, each))) {
    followHearsay(step, master, hello)
  }
}

function greetsUs(step: Step, peer: Instance): boolean {
  return step.now - peer.lastHelloReceived <= 1.5 * step.state.periods.publish
}

/** Two configurations may have one epoch, so another address is news too. */
function hasNews({ state }: Step, { configEpoch, primary }: Master, hello: Hello): boolean {
  if (hello.currentEpoch > state.currentEpoch || hello.configEpoch > configEpoch) return true
  const same = hello.masterHost === primary.host && hello.masterPort === primary.port
  return hello.configEpoch === configEpoch && !same
}

/** Remembers an unknown sender, and watches one at a time, to tell the operator why it is not added. */
function noteUnproven(step: Step, master: Master, hello: Hello): void {
  if (master.overheard.size >= OVERHEARD_MAX) master.overheard.clear()
  master.overheard.add(nameOf(hello))
  const waited = step.now - master.unprovenSince
  if (master.unproven === '' || waited > 2 * UNPROVEN_MS) {
    master.unproven = hello.runId
    master.unprovenSince = step.now
  } else if (master.unproven === hello.runId && waited > UNPROVEN_MS) {
    const why = 'it neither logs in here nor shows that it has our sentinel-pass or auth-pass'
    step.warnRarely('unproven hello', `${senderOf(hello)} is not added: ${why}`)
  }
}

function nameOf({ runId, host, port }: Hello): string {
  return `${runId} ${addressKey(host, port)}`
}

function senderOf({ host, port }: Hello): string {
  return `The sender of a hello from ${JSON.stringify(addressKey(host.slice(0, 200), port))}`
}
