/*
 * The rule `liveness`. One thing happens to the disks of a sound deployment, while a client writes that gives
 * up only on a frozen process. Its writes may stop only for the time that docs/guarantees.md states, and there may
 * be only the change of primary that the fault calls for.
 */

import { runTask, type Task, waitFor } from '../../../server/scheduler/task.ts'
import { NOT_APPLIED } from '../attempts.ts'
import { demand } from '../checkers/violation.ts'
import { SERVER_PORT } from '../scenarios/appliance.ts'
import { Caller } from '../world/caller.ts'
import { Life } from '../world/life.ts'
import type { Machine } from '../world/machine.ts'
import type { Site } from './sites.ts'

interface Scene {
  /** Since the last acknowledged write. */
  waitedMs(): number
  readonly site: Site
  readonly primary: Machine
  readonly replica: Machine
  readonly syncMs: number
  /** `disk-stall-timeout`. */
  readonly stallMs: number
  pass(ms: number): void
}

interface Allowed {
  /** The longest time between two acknowledged writes. */
  readonly gapMs: number
  readonly changes: 0 | 1
}

const PAUSE_MS = 20
const PATIENCE_MS = 60_000
/** Everything syncs once in this time, if it ever does. */
const SYNC_PERIOD_MS = 1200
/** The pause after failed rewrites, and a slow snapshot. */
const FIRST_BASE_MS = 20_000
const HANDOVER_MS = 1500
/** Only time shows that a replica never syncs its file, so a shorter `disk-stall-timeout` does not help. */
const UNSYNCED_MS = 1500
const USUAL_GAP_MS = 250
const FAR_SLOWER_MS = 700
/** To begin the next append only file: the last one, the new one, the manifest and its directory. */
const REWRITE_SYNCS = 4

function slowDown({ site, syncMs }: Scene): void {
  for (const { disk } of site.servers) disk.syncMs = syncMs
  for (const sentinel of site.sentinels) sentinel.syncMs = syncMs
}

/** Without syncs, a disk is never found to be slow. */
function isSynced({ node: { server } }: Machine): boolean {
  const { appendfsync } = server.settings
  return server.store.bool('appendonly') && (appendfsync !== 'no' || server.confirmation.quorumSyncs)
}

/** Whether a majority works without one more member. The set may still count servers that are gone. */
function hasSpare({ primary, site }: Scene): boolean {
  const { governs, set } = primary.node.quorum
  if (!governs) return true
  const ids = site.group.map(({ node }) => node.quorum.core.ctx.state.id)
  return 2 * (set!.members.filter(({ id }) => ids.includes(id)).length - 1) > set!.members.length
}

/** A primary has a successor if all are sound, and one of them may be promoted. */
function mayHandOver(scene: Scene): boolean {
  const { primary, site } = scene
  const others = site.group.filter(server => server !== primary)
  const isEligible = ({ node }: Machine): boolean => node.server.store.number('replica-priority') > 0
  return isSynced(primary) && others.some(isEligible) && hasSpare(scene)
}

/** A cluster waits for its timeouts without fast failover, and without a majority of other primaries. */
function noticeMsOf({ node: { cluster, server } }: Machine): number {
  if (cluster === null) return 0
  const primaries = [...cluster.state.members.values()].filter(({ slotCount }) => slotCount > 0).length
  if (server.store.bool('cluster-fast-failover') && primaries > 2) return 0
  return server.store.number('cluster-node-timeout') + server.store.number('quorum-lease')
}

/** Each returns null if it does not apply. */
export const TRIALS = {
  "the primary's disk hangs"(scene) {
    if (!mayHandOver(scene)) return null
    scene.primary.disk.hangs = 'at a sync'
    const isSilent = (each: Machine): boolean => each.node.persistence.aof.enabled && !isSynced(each)
    const noticeMs = Math.max(scene.stallMs, scene.site.group.some(isSilent) ? UNSYNCED_MS : 0)
    return { gapMs: noticeMs + HANDOVER_MS, changes: 1 }
  },
  "the primary's disk is far slower"(scene) {
    if (!mayHandOver(scene) || !scene.site.group.every(isSynced)) return null
    scene.primary.disk.syncMs = FAR_SLOWER_MS
    scene.pass(4 * SYNC_PERIOD_MS)
    return { gapMs: scene.stallMs + HANDOVER_MS, changes: 1 }
  },
  "a replica's disk hangs"(scene) {
    if (!hasSpare(scene)) return null
    scene.replica.disk.hangs = 'at a sync'
    return { gapMs: USUAL_GAP_MS, changes: 0 }
  },
  'all disks are slow'(scene) {
    slowDown(scene)
    const rewrites = scene.primary.node.server.store.number('auto-aof-rewrite-min-size') < 2 ** 20
    return { gapMs: USUAL_GAP_MS + (rewrites ? 2 + REWRITE_SYNCS : 2) * scene.syncMs, changes: 0 }
  },
  'the primary dies, and all disks are slow'(scene) {
    if (!hasSpare(scene)) return null
    slowDown(scene)
    scene.pass(SYNC_PERIOD_MS)
    const noticeMs = noticeMsOf(scene.primary)
    scene.primary.kill()
    // The failover begins at the kill. A write may have waited for its syncs before that.
    const waitedMs = Math.min(scene.waitedMs(), 2 * scene.syncMs)
    return { gapMs: waitedMs + noticeMs + 1000 + 4 * scene.syncMs, changes: 1 }
  },
} satisfies Record<string, (scene: Scene) => Allowed | null>

export type Trial = keyof typeof TRIALS

class Writer {
  longestGapMs = 0
  /** The servers that have acknowledged, without repeats in a row. */
  readonly hosts: string[] = []
  readonly life: Life
  lastAt = 0
  private connection: { readonly host: string; readonly caller: Caller } | null = null
  private readonly site: Site

  constructor(site: Site) {
    this.site = site
    this.life = new Life(site.world.time, 'trial')
    runTask(this.run())
  }

  /** Including the present one. */
  get gapMs(): number {
    return Math.max(this.longestGapMs, this.site.world.time.now - this.lastAt)
  }

  /** A process that blocks on its disk can close no connection, so its clients need a timeout. */
  leaveFrozen(): void {
    const server = this.site.servers.find(({ host }) => host === this.connection?.host)
    if (server?.isPaused && server.disk.hangs === 'yes') this.connection!.caller.close()
  }

  private *run(): Task {
    const { life, site } = this
    const pause = (): Task => waitFor(resume => life.in(PAUSE_MS, resume))
    // It leaves no key behind.
    const lines = ['MULTI', `RPUSH ${site.key} x`, `DEL ${site.key}`, 'EXEC']
    for (let error = ''; ; yield* pause()) {
      const host = yield* site.find(life, error)
      if (host === undefined) continue
      const caller = new Caller(site.world.network, life, host, SERVER_PORT)
      this.connection = { host, caller }
      for (; ; yield* pause()) {
        const replies = yield* caller.ask(lines, PATIENCE_MS)
        error = replies.find(reply => reply.startsWith('-')) ?? ''
        if (!replies[lines.length - 1]?.startsWith('*2')) break
        this.longestGapMs = this.gapMs
        this.lastAt = site.world.time.now
        if (this.hosts.at(-1) !== host) this.hosts.push(host)
      }
      caller.close()
    }
  }
}

/**
 * Leaves the disks repaired and all servers running. Returns the longest time without a write, ms; null if the
 * trial does not apply.
 */
export function tryTrial(site: Site, trial: Trial, syncMs: number): number | null {
  const { group, world } = site
  const writer = new Writer(site)
  const pass = (ms: number): void => {
    for (const end = world.time.now + ms; world.time.now < end; writer.leaveFrozen()) site.step()
  }
  for (let ms = 0; group.some(({ node }) => node.persistence.aof.state === 'starting'); ms += 100) {
    demand(ms < FIRST_BASE_MS, 'healing', () => 'before the trial: an append only file has no base')
    pass(100)
  }
  // An operator's command that the network has held up may still cause an election.
  for (let calmMs = 0, ms = 0; calmMs < SYNC_PERIOD_MS; ms += 100) {
    const wrong = site.illness() ?? (writer.gapMs > USUAL_GAP_MS ? 'no write is acknowledged' : null)
    demand(ms < PATIENCE_MS, 'healing', () => `before the trial: ${wrong}`)
    calmMs = wrong === null ? calmMs + 100 : 0
    writer.longestGapMs = 0
    pass(100)
  }
  const primary = group.find(({ host }) => host === writer.hosts.at(-1))!
  const replica = world.random.pick(group.filter(server => server !== primary))
  const stallMs = primary.node.server.store.number('disk-stall-timeout')
  const epochOf = ({ node }: Machine): number => node.quorum.core.ctx.state.epoch
  const blockingSyncs = (): number => site.servers.reduce((sum, { disk }) => sum + disk.blockingSyncs, 0)
  const before = { epoch: epochOf(primary), hosts: writer.hosts.length, blockingSyncs: blockingSyncs() }
  world.note('*', `TRIAL ${trial}`)
  const waitedMs = (): number => world.time.now - writer.lastAt
  const allowed = TRIALS[trial]({ site, primary, replica, syncMs, stallMs, pass, waitedMs })
  if (allowed === null) world.note('*', `TRIAL ${NOT_APPLIED}`)
  else {
    const { gapMs } = allowed
    pass(gapMs + 2 * SYNC_PERIOD_MS)
    const changes = writer.hosts.length - before.hosts
    const epochs = Math.max(...group.map(epochOf)) - before.epoch
    const fails = (what: string) => () => `${trial}: ${what}`
    demand(
      writer.gapMs <= gapMs,
      'liveness',
      fails(`no write for ${Math.round(writer.gapMs)} ms, of ${gapMs}`),
    )
    demand(changes === allowed.changes, 'liveness', fails(`${changes} changes of the primary`))
    demand(changes > 0 || epochs === 0, 'liveness', fails('an election'))
    demand(blockingSyncs() === before.blockingSyncs, 'liveness', fails('a sync on the serving thread'))
  }
  const { gapMs } = writer
  writer.life.close()
  for (const { disk } of site.servers) disk.repair()
  for (const sentinel of site.sentinels) sentinel.syncMs = 0
  if (!primary.isRunning) primary.boot()
  return allowed && gapMs
}

/** For a scenario, whose trial must apply. */
export function holdTrial(site: Site, trial: Trial, syncMs: number): number {
  const gapMs = tryTrial(site, trial, syncMs)
  if (gapMs === null) throw new Error(`the trial ${NOT_APPLIED}: ${trial}`)
  return gapMs
}
