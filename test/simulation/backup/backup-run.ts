/*
 * The part of a run in which the servers archive to a store that fails at times, or to their own disks.
 * Afterwards random moments are restored, and compared with what the clients were told.
 */

import { Mistake } from '../../../cli/core/errors/mistake.ts'
import { LATEST } from '../../../cli/core/flags/times.ts'
import { Owners } from '../../../cli/jobs/backups/owners.ts'
import { ShardHistory } from '../../../cli/jobs/backups/shard-history.ts'
import { LOCAL } from '../../../server/config/directives/backup.ts'
import { listAt, stringAt } from '../checkers/data.ts'
import { count, type Tally } from '../checkers/excuses.ts'
import { describe } from '../checkers/operation.ts'
import { demand } from '../checkers/violation.ts'
import { type ShardPlan, shardPlanOf } from '../cluster-quorum/plan.ts'
import { type QuorumPlan, quorumPlanOf } from '../quorum/plan.ts'
import type { Ending, Hooks } from '../scenarios/run.ts'
import { EPOCH_MS } from '../world/host.ts'
import { SeededRandom } from '../world/random.ts'
import { VirtualStore } from '../world/store.ts'
import { restored } from './restored.ts'

const MOMENTS = 6
const CLOCKS_APART_MS = 5000
/** A store that is back is tried again within 5 s. */
const CATCH_UP_MAX_MS = 20_000
/** Enough for a lost packet to be sent again. */
const SETTLE_MS = 300

export type BackupPlan = (QuorumPlan | ShardPlan) & {
  readonly backups: {
    /** The most by which a clock is wrong. */
    readonly skewMs: number
    /** How many are restored, besides the latest. */
    readonly moments?: number
    readonly slowestMs: number
    /** It begins that long after the first server. */
    readonly outage: { readonly atMs: number; readonly ms: number; readonly kind: 'down' | 'unanswered' }
  }
}

export function backupPlanOf(seed: number): BackupPlan {
  const random = new SeededRandom(seed ^ 0x5bd1e995)
  const plan = seed % 2 === 0 ? shardPlanOf(seed) : quorumPlanOf(seed)
  const keepsNoFiles = ['appendonly no', 'save ""'].every(line => plan.setup.directives.includes(line))
  const to = seed % 8 < 4 || keepsNoFiles ? 's3://bucket' : 'auto'
  const more = [`backup-to ${to}`, `backup-snapshot-interval ${random.pick(['1s', '1h'])}`]
  // Mostly the first snapshot is in the store when the faults begin.
  const calmMs = random.pick([0, 1200, 1200])
  return {
    ...plan,
    ...('quorum' in plan && { quorum: { ...plan.quorum, late: false } }),
    setup: { ...plan.setup, directives: [...plan.setup.directives, ...more] },
    faults: plan.faults
      .filter(({ kind }) => kind !== 'clock jump')
      .map(fault => ({ ...fault, atMs: fault.atMs + calmMs })),
    backups: storeOf(random),
  }
}

export function storeOf(random: SeededRandom): BackupPlan['backups'] {
  const outage = {
    atMs: random.between(1500, 4000),
    ms: random.pick([0, 300, 2000]),
    kind: random.pick(['down', 'unanswered']),
  }
  return { skewMs: random.pick([0, 300]), slowestMs: random.pick([5, 30, 200]), outage }
}

export function backupHooks({ backups, faults, seed }: BackupPlan): Hooks {
  const { skewMs, slowestMs, outage, moments = MOMENTS } = backups
  const random = new SeededRandom(seed)
  // After a jump, the times in a history are not those of the clients.
  const hasTimes = faults.every(({ kind }) => kind !== 'clock jump')
  return {
    created(_, server) {
      const { store, time } = server.world
      server.skewMs ||= random.between(-skewMs, skewMs)
      store.slowestMs = slowestMs
      store.faultFor = () =>
        time.now > outage.atMs && time.now < outage.atMs + outage.ms ? outage.kind : null
    },
    ended: (ending, tally) => judge(settled(ending), hasTimes ? moments : 0, skewMs, random, tally),
  }
}

/** The last request of a client that has hung up may reach the server after the last read. */
function settled(ending: Ending): Ending {
  const { operations = [], servers } = ending
  const { world } = servers[0]
  const lists = new Map(ending.lists)
  const open = new Set(operations.filter(({ outcome }) => outcome === 'unknown').map(each => each.element))
  world.run(SETTLE_MS)
  for (const [list, read] of ending.lists ?? [])
    for (const { node } of servers.filter(({ node }) => !node.replication.isReplica())) {
      const late = [...new Set(listAt(node, list))].filter(each => open.has(each) && !read.includes(each))
      if (late.length === 0) continue
      world.note('*', `LATE WRITES to ${list}: ${late}`)
      lists.set(list, [...read, ...late])
    }
  return { ...ending, lists }
}

/** The servers' own histories as one, as the tools read them. */
function allDisks(servers: Ending['servers']): VirtualStore {
  const { random, time } = servers[0].world
  const all = new VirtualStore(time, random)
  for (const { history } of servers) for (const [name, bytes] of history.objects) all.objects.set(name, bytes)
  return all
}

async function judge(
  ending: Ending,
  moments: number,
  skewMs: number,
  random: SeededRandom,
  tally: Tally,
): Promise<void> {
  const { servers, lists, operations, hasLoss } = ending
  const { world } = servers[0]
  const endMs = world.time.now
  // A member whose clock is wrong goes by the time of its sync set.
  const leadOf = ({ node, skewMs }) => skewMs + node.engine.ctx.correctionUs / 1000
  const isArchived = server =>
    (server.node.backups.status().shard?.restorableMs ?? Infinity) > EPOCH_MS + leadOf(server) + endMs
  world.runUntil(() => servers.every(isArchived), CATCH_UP_MAX_MS)
  const primaries = servers.filter(({ node }) => !node.replication.isReplica())
  const { folder, location } = primaries[0].node.backups.status()
  const store = (location === LOCAL ? allDisks(servers) : world.store).forTools
  // After a jump of a clock the store alone cannot tell the latest timeline. The tool asks the primaries.
  const heads = moments > 0 ? [] : primaries.flatMap(({ node }) => node.backups.status().shard ?? [])
  const latest = await restored(world, LATEST, { folder, heads, store }).catch(error =>
    demand(false, 'backup', () => `the latest moment: ${error.stack}`),
  )
  const clocks = primaries.map(leadOf)
  if (Math.max(...clocks) - Math.min(...clocks) > CLOCKS_APART_MS) return count(tally, 'clocks apart')
  for (const [key, final] of ending.strings ?? [])
    demand(
      stringAt(latest, key) === final,
      'backup',
      () => `the latest moment has ${key} as ${stringAt(latest, key)}, not ${final}`,
    )
  for (const [list, final] of lists)
    demand(
      `${listAt(latest, list)}` === `${final}`,
      'backup',
      () => `the latest moment has ${list} as ${listAt(latest, list)}, not ${final}`,
    )
  const own = (await Owners.of(store)).withFolder(folder)
  const surveys = await Promise.all(
    (await ShardHistory.allIn(store, own?.folders)).map(each => each.survey()),
  )
  for (const { damage } of surveys) demand(damage.length === 0, 'backup', () => damage[0])
  // The history has what the operator has given up.
  if (hasLoss) return
  const isListed = (ms: number) =>
    surveys.every(({ periods }) =>
      periods.some(({ fromMs, untilMs }) => fromMs <= EPOCH_MS + ms && EPOCH_MS + ms <= untilMs),
    )
  const times = operations.map(({ completedAt }) => Math.floor(completedAt))
  const listed = times.filter(isListed)
  for (let n = 0; n < moments; n++) {
    const atMs = random.pick((n > 0 || moments === 1) && listed.length > 0 ? listed : times)
    const result = await restored(world, atMs, { folder, store }).catch(error => {
      demand(
        error instanceof Mistake && !isListed(atMs),
        'backup',
        () => `${atMs} ms is listed, but: ${error.stack}`,
      )
    })
    world.note(
      '*',
      `RESTORE ${atMs} ms: ${result ? `from ${result.fromMs} ms. ${result.warnings}` : 'refused'}`,
    )
    if (result) compare(ending, result, result.fromMs - skewMs - 1, atMs + skewMs)
  }
}

/** It has all that was confirmed before `fromMs`, and nothing that was sent after `untilMs` or was undone. */
function compare({ lists, operations }: Ending, result, fromMs: number, untilMs: number): void {
  for (const [list, final] of lists) {
    const elements = listAt(result, list)
    demand(
      elements.every((each, at) => each === final[at]),
      'backup',
      () => `${elements} is no beginning of ${list}: ${final}`,
    )
    for (const append of operations.filter(each => each.kind === 'append' && each.list === list)) {
      const isDue = append.promised && append.outcome === 'acknowledged' && append.completedAt < fromMs
      if (elements.includes(append.element))
        demand(append.invokedAt <= untilMs, 'backup', () => `${untilMs} ms has ${describe(append)}`)
      else demand(!isDue, 'backup', () => `${fromMs} ms lacks ${describe(append)}`)
    }
  }
}
