/** Finds the one server that a target means. It asks only the target, so an application's rights suffice. */

import { addressIn, type Fields, hasFlag, parseRows } from '../../../shared/health/fields.ts'
import { readClusterInfo } from '../connect/info.ts'
import { Session } from '../connect/session.ts'
import type { Target } from '../connect/target.ts'
import { attempt } from '../errors/failure.ts'
import { Mistake } from '../errors/mistake.ts'
import { type Address, addressText, SERVER_PORT } from '../io/address.ts'
import { nowMs, sleep } from '../io/ports.ts'
import type { LocalAppliance } from '../local/local.ts'
import { Connections } from './connections.ts'
import { askSeeds, onlyName, primariesAt, type Seed } from './seeds.ts'
import { beforeShards, infoOfProxy } from './shard-proxies.ts'

const LOOPBACK = '127.0.0.1'
/** How long a tool waits for the successor of an appliance's dead primary. */
const SUCCESSOR_MS = 10_000

/** A server, and who named it: null if the user did. */
export interface Located {
  readonly address: Address
  readonly through: { readonly sentinel: Address; readonly name: string; readonly row: Fields } | null
}

async function askSentinel(session: Session): Promise<Seed> {
  return { address: session.address, primaries: await primariesAt(session) }
}

/** The one primary that the target means, according to the sentinel with the newest configuration. */
export function choosePrimary(watchers: readonly Seed[], target: Target): NonNullable<Located['through']> {
  const name = onlyName(watchers, target)
  const views = watchers.flatMap(({ address, primaries }) =>
    primaries.filter(row => row.name === name).map(row => ({ name, sentinel: address, row })),
  )
  return views.toSorted((a, b) => Number(b.row['config-epoch']) - Number(a.row['config-epoch']))[0]!
}

async function askForPrimary(target: Target): Promise<Located> {
  const through = choosePrimary(await Connections.with(target, askSeeds), target)
  return { address: addressIn(through.row), through }
}

/**
 * The server that the target means. A sentinel stands for its primary, unless `direct`. Without an address it
 * is a primary of the appliance; without that, the primary that sentinels on the usual ports name on this
 * machine, or else the usual port.
 * @throws BeforeShards unless `direct`
 */
export async function locate(target: Target, direct = false): Promise<Located> {
  const [first, ...others] = target.addresses
  if (target.sentinels || others.length > 0) return askForPrimary(target)
  if (first === undefined) {
    if (target.appliance?.isCluster)
      return { address: await localMember(target.appliance, target), through: null }
    if (target.appliance !== undefined) return localPrimary(target.appliance, target)
    const local = await attempt(askForPrimary(target))
    const isLocal = !(local instanceof Mistake) && addressText(local.address).startsWith(`${LOOPBACK}:`)
    return isLocal ? local : { address: { host: LOOPBACK, port: SERVER_PORT }, through: null }
  }
  const watcher = direct ? null : await Session.with(first, 'either', target, askIfSentinel)
  if (watcher === null) return { address: first, through: null }
  const through = choosePrimary([watcher], target)
  return { address: addressIn(through.row), through }
}

/** The sentinels name a primary that has just died until they have promoted a replica. */
async function localPrimary(appliance: LocalAppliance, target: Target): Promise<Located> {
  for (const deadline = nowMs() + SUCCESSOR_MS; ; await sleep(100)) {
    const found = await askForPrimary(target)
    if (!appliance.isDown(found.address) || nowMs() > deadline) return found
  }
}

/** A primary of the appliance's cluster, if there is one. Some nodes may be down, or removed from it. */
async function localMember(appliance: LocalAppliance, target: Target): Promise<Address> {
  appliance.expectRunning()
  const rank = async (session: Session) => {
    const isMember = readClusterInfo(await session.textOf('CLUSTER', 'INFO')).assignedSlots > 0
    return isMember ? 1 + Number((await session.infoIfAllowed('replication')).role === 'primary') : 0
  }
  let member: Address | undefined
  for (const node of appliance.running) {
    const found = await attempt(Session.with(node, 'server', target, rank))
    if (found === 2) return node
    if (found === 1) member ??= node
  }
  return member ?? appliance.running[0] ?? appliance.entries[0]!
}

/** A user who may only replicate cannot run INFO, and is on a server. */
async function askIfSentinel(session: Session): Promise<Seed | null> {
  const info = await attempt(infoOfProxy(session).then(info => info ?? session.info()))
  if (info instanceof Mistake) return null
  const proxy = beforeShards(session.where, info)
  if (proxy !== undefined) throw proxy
  return info.isSentinel ? askSentinel(session) : null
}

/** The replicas that a sentinel sees up and linked, the most advanced first. */
export async function linkedReplicas(session: Session, name: string): Promise<Fields[]> {
  const rows = parseRows(await session.ask('SENTINEL', 'SLAVES', name))
  return rows
    .filter(
      row => row['master-link-status'] === 'ok' && !hasFlag(row, 's_down') && !hasFlag(row, 'disconnected'),
    )
    .toSorted((a, b) => Number(b['slave-repl-offset']) - Number(a['slave-repl-offset']))
}
