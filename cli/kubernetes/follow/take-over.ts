/**
 * `main.ts take-over`, in the first server's pod: ends the following (following.ts) without losing a write.
 *
 * 1. The source takes no more writes, and all servers catch up. If it has sentinels, its replicas are paused
 *    too, so that a failover there leaves no server that takes writes. A failure up to here is undone.
 * 2. The other servers turn to this one. That starts the sentinels, so from here on there is no way back.
 * 3. This pod notes itself as the primary, and only then becomes it.
 *
 * A run that was killed can be repeated at any point.
 */

import { once } from 'node:events'
import { createServer } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Peer } from '../../../shared/io/net/conversation.ts'
import type { Info } from '../../core/connect/info.ts'
import { ANSWER_MS, type Contact, contact } from '../contact.ts'
import { findPrimary, samePeer } from '../find-primary.ts'
import { askServer, isOutside, noteNow } from '../last-primary.ts'
import { type Pod, readPod, readServers } from '../pod.ts'
import { readSource, type Source } from './source.ts'
import { SourcePrimary } from './source-primary.ts'
import { endPause, pauseWrites, refuseWrites } from './source-writes.ts'

type Log = (text: string) => void

const CAUGHT_UP_WITHIN_MS = 5000
const FOUND_WITHIN_MS = 10_000
const LINKED_WITHIN_MS = 2000
/** The pause of this server ends by itself, because a run may be killed. */
const PROMOTED_WITHIN_MS = 10_000
const POLL_MS = 5
/** By then the relays have ended (server/io/net/relay.ts). */
const RELAYS_END_MS = 2000
const FAILING_OVER = 'the source is in a failover; run it again when that has ended'

export async function takeOver(env: NodeJS.ProcessEnv, args: readonly string[], log: Log): Promise<void> {
  const unknown = args.find(arg => arg !== '--force')
  if (unknown !== undefined) throw new Error(`unknown argument '${unknown}': there is only --force`)
  if (!env.HOLDFAST_FOLLOW) throw new Error('this release has no follow.host')
  const pod = readPod(env)
  const isForced = args.length > 0
  const all = readServers(env)
  const at = all.findIndex(server => samePeer(server, pod))
  // In one pod only, so that the lock excludes a second run.
  if (at < 0 || (at > 0 && !isForced)) throw new Error(`run it in the pod of ${all[0]!.host}`)
  const servers = [all[at]!, ...all.toSpliced(at, 1)]
  const own = (await askServer(pod, pod, ANSWER_MS.patient))?.primary ?? null
  if (own === null) throw new Error('the server of this pod has not started; its log says why')
  if (isOutside(own)) {
    const source = isForced ? null : readSource(env)
    const lock = createServer().listen(`\0holdfast-take-over-${pod.port}`)
    await once(lock, 'listening').catch(() => Promise.reject(new Error('another one is running')))
    // A closed terminal must not leave the source without writes.
    const stay = (): void => {}
    process.on('SIGINT', stay).on('SIGHUP', stay)
    await perform(pod, servers, source, log).finally(() => {
      process.off('SIGINT', stay).off('SIGHUP', stay)
      lock.close()
    })
  }
  log(`The release has taken over, and its primary is ${(await findPrimary(pod, log)).host}`)
}

/** @param source null: it is not asked, and what the servers have must do */
async function perform(pod: Pod, peers: readonly Peer[], source: Source | null, log: Log): Promise<void> {
  using open = new DisposableStack()
  const servers: Contact[] = []
  for (const peer of peers) servers.push(open.use(await contact(pod, 'server', peer, ANSWER_MS.patient)))
  const infos = await Promise.all(servers.map(server => server.info()))
  // The sentinels have finished an earlier run.
  if (infos.some(({ role }) => role === 'primary')) return
  const isBegun = infos.some(({ link }) => !isOutside(link!))
  if (source === null || isBegun) {
    if (!isBegun) requireData(servers, infos)
    return await promote(pod, servers)
  }
  using primary = new SourcePrimary(pod, source, log)
  const peer = await primary.within(FOUND_WITHIN_MS)
  if (peer === null) throw new Error(`${source.host}:${source.port} leads to no primary. ${primary.problem}`)
  using old = await contact(source, 'server', peer, ANSWER_MS.patient)
  const heirs: Contact[] = []
  for (const heir of await heirsOf(old, primary)) {
    await contact(source, 'server', heir).then(
      reached => heirs.push(open.use(reached)),
      (error: Error) => log(`If the sentinels promote this replica, it will take writes: ${error.message}`),
    )
  }
  try {
    await catchUp(old, servers)
    await pauseWrites(old)
    await pauseHeirs(old, heirs)
    await catchUp(old, servers)
    if (primary.present !== peer) throw new Error(FAILING_OVER)
  } catch (error) {
    await Promise.all([old, ...heirs].map(each => undo(source, each, log)))
    throw error
  }
  await promote(pod, servers)
  await sleep(RELAYS_END_MS)
  for (const each of [old, ...heirs]) {
    const name = `${each.host}:${each.port}`
    try {
      // A failover closes the connections of the servers that it changes.
      await refuseWrites(open.use(await contact(source, 'server', each, ANSWER_MS.patient)))
      log(`${name} refuses writes until it restarts (min-replicas-to-write)`)
    } catch (error) {
      log(`The writes of ${name} stay paused until it restarts: ${(error as Error).message}`)
    }
  }
}

/** The replicas that the source's sentinels could promote. Those of this release announce no port. */
async function heirsOf(old: Contact, { sentinels }: SourcePrimary): Promise<Peer[]> {
  if (sentinels.view === null) return []
  const linked = (await old.info('replication')).replicas
  return [...linked, ...sentinels.replicas].filter(
    (peer, at, all) =>
      peer.port > 0 &&
      !samePeer(peer, sentinels.view!.primary) &&
      all.findIndex(each => samePeer(each, peer)) === at,
  )
}

/**
 * A paused replica applies nothing, so each must have all writes first: our servers would copy it if it were
 * promoted. One that is still a replica once it is paused has taken no write of its own, and never will.
 */
async function pauseHeirs(old: Contact, heirs: readonly Contact[]): Promise<void> {
  const end = (await old.info()).offset
  // A run that was killed may have left them paused.
  await Promise.all(heirs.map(endPause))
  const obstacle = await obstacleAfter(CAUGHT_UP_WITHIN_MS, heirs, info =>
    info.link?.isUp && info.appliedOffset < end ? 'is behind its primary' : null,
  )
  if (obstacle !== null) throw new Error(obstacle)
  await Promise.all(heirs.map(heir => pauseWrites(heir)))
  for (const heir of heirs) if ((await heir.info()).role === 'primary') throw new Error(FAILING_OVER)
}

/** On a new connection, because the failure may have been that of the first. */
async function undo(source: Source, peer: Peer, log: Log): Promise<void> {
  try {
    using old = await contact(source, 'server', peer, ANSWER_MS.patient)
    await endPause(old)
  } catch (error) {
    log(`If the writes of the source are paused, send it CLIENT UNPAUSE: ${(error as Error).message}`)
  }
}

async function promote(pod: Pod, [own, ...others]: readonly Contact[]): Promise<void> {
  // The others relay their clients here as soon as they have turned, and those would get READONLY.
  await pauseWrites(own!, PROMOTED_WITHIN_MS)
  await Promise.all(others.map(({ ask }) => ask('REPLICAOF', pod.host, String(pod.port))))
  // Once linked, they guard their data if this server restarts with less.
  await obstacleAfter(LINKED_WITHIN_MS, others, info => (info.link?.isUp ? null : 'down'))
  noteNow(pod)
  await own!.ask('REPLICAOF', 'NO', 'ONE')
  await endPause(own!)
}

/** Waits until the servers have all that the source has now. */
async function catchUp(source: Contact, servers: readonly Contact[]): Promise<void> {
  const { role, replicationId, offset: end } = await source.info()
  if (role !== 'primary') throw new Error(`${source.host}:${source.port} is no primary`)
  const obstacle = await obstacleAfter(CAUGHT_UP_WITHIN_MS, servers, info => {
    if (!info.link?.isUp) return 'has no link to the source, or is still copying; see its log'
    if (info.replicationId !== replicationId) return 'follows another server behind that address'
    // After a full sync its files have the data only when that has ended.
    if (info.files.isRewriting) return 'is still writing its append only file'
    const behind = end - info.appliedOffset
    return behind > 0 ? `is ${behind} bytes behind` : null
  })
  if (obstacle !== null) throw new Error(obstacle)
}

/** Without the source, this server must not replace better copies. */
function requireData(servers: readonly Contact[], infos: readonly Info[]): void {
  if (infos[0]!.isLoading || infos[0]!.isInFullSync) throw new Error('this server is still loading')
  const offset = (info: Info): number => (info.keys > 0 ? info.appliedOffset : -1)
  if (infos[0]!.link?.isUp) return
  const best = infos.reduce((a, b) => (offset(b) > offset(a) ? b : a))
  if (best === infos[0]) return
  const { host } = servers[infos.indexOf(best)]!
  throw new Error(`${host} has more data than this server: run it in that pod`)
}

/** Asks until `judge` has nothing against any server, or the time is over. */
async function obstacleAfter(
  ms: number,
  servers: readonly Contact[],
  judge: (info: Info) => string | null,
): Promise<string | null> {
  for (const deadline = performance.now() + ms; ; await sleep(POLL_MS)) {
    const found = await Promise.all(servers.map(async server => judge(await server.info())))
    const at = found.findIndex(each => each !== null)
    if (at < 0) return null
    if (performance.now() > deadline) return `${servers[at]!.host} ${found[at]}`
  }
}
