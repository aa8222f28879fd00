/**
 * `holdfast quorum-writes`: changes the mode of a deployment while it serves. The primary decides, and
 * refuses a mode that it cannot keep; the rest only makes the configuration files agree.
 */

import { answerOf } from '../../../shared/health/observation.ts'
import { MODE_UNCONFIRMED } from '../../../shared/replication/remedies.ts'
import { Mistake } from '../../mistake.ts'
import { expectOwnPrimary } from '../../site/refusal.ts'
import { Declined } from '../connect/questioner.ts'
import { Session } from '../connect/session.ts'
import { readCertainTarget, readTarget, type Target } from '../connect/target.ts'
import { attempt, exitCodes, sentence } from '../failure.ts'
import type { TargetFlags } from '../flags.ts'
import { print, warn } from '../output.ts'
import type { Survey } from '../status/survey.ts'
import { awaitLook, surveyOne } from './deployment.ts'

type Servers = Survey['servers']

interface SwitchFlags extends TargetFlags {
  /** Seconds. */
  readonly wait: number
}

export async function quorumWrites(mode: string, argument: string | undefined, flags: SwitchFlags) {
  const read = mode === 'no' || mode === 'optional' ? readCertainTarget : readTarget
  const { name, complete } = await switchMode(read(argument, flags, 'sentinel'), mode, flags.wait)
  print(`Quorum writes of ${name} are ${mode === 'no' ? 'off' : `on: ${mode}`}.`)
  return complete ? exitCodes.ok : exitCodes.problems
}

/** `complete`: every server has the mode, also in its file. The others are named on stderr. */
export async function switchMode(target: Target, mode: string, seconds: number) {
  const { name, newest } = await surveyOne(target)
  expectOwnPrimary(newest.primary['site-role'], 'A change of the mode')
  const look = async () => (await surveyOne(target)).servers
  return { name, complete: await switchServers(target, look, mode, seconds) }
}

/**
 * The same for a primary and its replicas, however they are found; returns `complete`.
 * @param look their INFO, the primary's first
 */
export async function switchServers(
  target: Target,
  look: () => Promise<Servers>,
  mode: string,
  seconds: number,
): Promise<boolean> {
  const servers = await look()
  const { address, where, answer: info } = servers[0]!
  if (info instanceof Mistake) throw new Mistake(`The primary cannot be asked. ${info.message}`)
  if (info.role !== 'master') throw new Mistake(`${where} has just become a replica; try again.`)
  if (info.quorum_mode === undefined && mode !== 'no') {
    throw new Mistake(
      `The primary ${where} is Redis, Valkey or an earlier Holdfast: it has no quorum writes.`,
    )
  }
  const setMode = async (session: Session) => {
    const patienceMs = Math.max(target.timeoutMs, seconds * 1000)
    const reply = await session.request(['CONFIG', 'SET', 'quorum-writes', mode], false, patienceMs)
    // On slow disks it takes longer than the server waits.
    if (!(reply instanceof Declined) || reply.text.startsWith(MODE_UNCONFIRMED)) return
    const reason = reply.text.replace(/^ERR CONFIG SET failed .*?\) - /, '')
    throw new Mistake(sentence(`${session.where} refuses the mode ${mode}: ${reason}`))
  }
  if (info.quorum_mode !== undefined) await Session.with(address, 'server', target, setMode)
  const obstacle = await awaitLook(look, seconds, now => obstacleTo(mode, now))
  if (obstacle !== null) throw new Mistake(sentence(`${where} has taken the mode ${mode}, but ${obstacle}`))
  let complete = true
  for (const server of servers.filter(each => !lacksMode(each))) {
    const saved = await attempt(
      Session.with(server.address, 'server', target, async session => {
        if (server.where !== where) await setMode(session)
        await session.ask('CONFIG', 'REWRITE')
      }),
    )
    if (!(saved instanceof Mistake)) continue
    warn(`${saved.message} Put "quorum-writes ${mode}" into the configuration of ${server.where}.`)
    complete = false
  }
  return complete
}

/** Redis and Valkey have no such directive, and would not start with it. */
function lacksMode(server: Servers[number]): boolean {
  const info = answerOf(server)
  return info !== null && info.quorum_mode === undefined
}

/** Null when the primary keeps the mode, and its members that answer have heard of it. */
function obstacleTo(mode: string, servers: Servers): string | null {
  const primary = answerOf(servers[0]!)
  if (primary === null) return 'the primary does not answer'
  if ((primary.quorum_mode ?? 'no') !== mode || (mode !== 'no' && primary.quorum_state !== 'leader')) {
    return primary.quorum_trouble || `the primary has the mode ${primary.quorum_mode}`
  }
  const behind = servers.find(server => {
    const info = answerOf(server)
    return info?.quorum_state === 'follower' && info.quorum_mode !== mode
  })
  return behind === undefined ? null : `${behind.where} has not heard of it`
}
