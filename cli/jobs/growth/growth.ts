/**
 * Moves a deployment with sentinels to the shards of an empty cluster, behind the same proxies, while its
 * applications run (docs/internals/growth.md). The old servers keep the record of the growth, so a second run
 * knows where the first has ended. A copy that is disturbed begins anew.
 */
import type { Growth } from '../../../shared/resp/proxy-growth.ts'
import type { Cluster } from '../../core/deployment/model.ts'
import { hangs } from '../../core/deployment/proxies.ts'
import { attempt } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { randomHex, sleep } from '../../core/io/ports.ts'
import type { Operation, Plan, Step } from '../../core/operation/operation.ts'
import { Fatal, Refusal } from '../../core/operation/refusal.ts'
import { count } from '../../core/output/output.ts'
import { hasSlots } from '../cluster/nodes.ts'
import { Copy, endAnnouncements } from './copy.ts'
import { expectFit, type FitnessFlags, isHeard, judgeApplications, lackingProxies } from './fitness.ts'
import { carryHistory } from './history.ts'
import { lookAtBoth, lookAtOld, type Sides } from './sides.ts'

const COPIES_MAX = 5
/** One failover must not use up all tries. */
const AGAIN_MS = 1000

export interface GrowthFlags extends FitnessFlags {
  readonly pipelineOrder?: Growth['order']
  readonly quiet?: boolean
  /** `expectMovable` has passed. */
  readonly isJudged?: boolean
  /** Where the proxies are to find the shards, if the nodes' addresses do not last. */
  readonly seeds?: Growth['nodes']
  /** Is called, perhaps often, once the move is decided. */
  readonly switched?: () => void
}

/** @param from the old deployment; `to` is the cluster */
export async function growToShards(from: Operation, to: Operation, flags: GrowthFlags): Promise<void> {
  let copies = 0

  const move = async (sides: Sides): Promise<string | undefined> => {
    const silent = sides.cluster.shards.filter(hasSlots).find(({ primary }) => primary.info === null)
    if (silent !== undefined) return `${silent.primary.where} does not answer`
    const terms = termsOf(sides.cluster, flags)
    await from.ask(sides.primary, 'PROXY', 'GROWTH', 'BEGIN', JSON.stringify(terms))
    const lack = await lackingProxies(from, to, sides)
    if (lack !== null) return lack
    const failure = await attempt(Copy.run(from, to, sides, terms, flags.quiet === true))
    from.renew()
    if (!(failure instanceof Mistake)) return undefined
    if (failure instanceof Fatal) throw failure
    if (++copies === COPIES_MAX)
      throw new Fatal(`${failure.message} That was the last of ${COPIES_MAX} tries; run the command again.`)
    from.warn(`${failure.message} Unless the move is decided, the copy begins anew.`)
    await sleep(AGAIN_MS * copies)
    return failure.message
  }

  await from.carryOut(
    () => lookAtBoth(from, to),
    async (sides): Promise<Plan<void>> => {
      const { cluster, record } = sides
      if (record?.stage === 'moved') {
        if (record.deployment !== idOf(cluster))
          throw new Refusal(`the deployment has moved to another cluster, ${record.deployment}`)
        flags.switched?.()
        return { steps: [], result: undefined, settle: () => leftovers(from, to, sides) }
      }
      const shards = count(cluster.shards.filter(hasSlots).length, 'shard')
      const step: Step = {
        what: `Copy the data to ${shards}, follow its changes, and switch the proxies.`,
        take: () => move(sides),
      }
      const check = async (): Promise<string[]> => {
        await expectFit(from, to, sides)
        return flags.isJudged ? [] : judgeApplications(from, sides.site, flags)
      }
      return { steps: [step], result: undefined, check }
    },
  )
  if (from.dryRun) return
  const carry = async (): Promise<true> => carryHistory(from, to, await lookAtBoth(from, to)).then(() => true)
  from.renew()
  // The move has switched, so the old servers must not be kept from their end.
  await from.until(carry, { gaveUp: lack => lack }).catch(({ message }: Error) => {
    from.warn(`The history for an undo stays on the disks of the old servers. ${message}`)
  })
}

/**
 * For a caller that starts the shards only if the applications could use them.
 * @throws Refusal
 */
export async function expectMovable(from: Operation, flags: FitnessFlags): Promise<void> {
  const { site } = await from.until(() => lookAtOld(from))
  for (const note of await judgeApplications(from, site, flags)) from.tell(note)
}

/** Only what follows the switch. */
export async function completeGrowth(from: Operation, to: Operation): Promise<void> {
  await from.until(async () => (await leftovers(from, to, await lookAtBoth(from, to))) ?? true)
}

/** A proxy leaves the sentinels with its last session. It hears of the switch only through a client. */
async function leftovers(from: Operation, to: Operation, { cluster, site }: Sides): Promise<string | null> {
  await endAnnouncements(to, cluster)
  const hanging = await Promise.all(site.proxies.map(({ address }) => hangs(address, from.target)))
  const staying = site.proxies.filter((proxy, at) => isHeard(proxy) || hanging[at])
  return staying.length === 0
    ? null
    : `these proxies still use the old servers: ${staying.map(({ where }) => where)}`
}

/** Returns what it has found. The proxies forget a dropped growth with their next new client. */
export function dropGrowth(from: Operation): Promise<'dropped' | 'moved' | 'none'> {
  return from.carryOut(
    () => lookAtOld(from),
    ({ primary, record }, hasBegun): Plan<'dropped' | 'moved' | 'none'> => {
      if (record?.stage === 'moved') return { steps: [], result: 'moved' }
      const take = () => from.ask<void>(primary, 'PROXY', 'GROWTH', 'DROP').then(() => {})
      const steps = record === null ? [] : [{ what: 'Drop the unfinished move to shards.', take }]
      return { steps, result: hasBegun ? 'dropped' : 'none' }
    },
  )
}

/** The same, and it deletes the keys that the shards have got. */
export async function dropAndEmpty(from: Operation, to: Operation): ReturnType<typeof dropGrowth> {
  const { record, cluster } = await from.until(() => lookAtBoth(from, to))
  const found = await dropGrowth(from)
  if (found !== 'dropped' || record?.deployment !== idOf(cluster)) return found
  for (const primary of await endAnnouncements(to, cluster)) {
    await to.ask(primary, 'FLUSHALL')
    await to.ask(primary, 'FUNCTION', 'FLUSH')
  }
  return found
}

function idOf({ shards }: Cluster): string {
  return shards.map(({ primary }) => primary.info?.deploymentId).find(Boolean) ?? ''
}

function termsOf(cluster: Cluster, { crossShardWrites, pipelineOrder, seeds }: GrowthFlags): Growth {
  return {
    id: randomHex(8),
    stage: 'copying',
    holds: 0,
    deployment: idOf(cluster),
    nodes: seeds ?? cluster.nodes.map(({ host, port }) => ({ host, port })),
    spansShards: crossShardWrites === true,
    order: pipelineOrder ?? 'connection',
    marks: [],
  }
}
