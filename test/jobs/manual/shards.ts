/* The jobs of docs/cluster.md, and of "A cluster" in docs/hosts.md. */
import { demand } from '../../simulation/checkers/violation.ts'
import type { Operator } from '../operator.ts'
import type { Scene, Site } from '../scene.ts'
import { type Host, portOf } from '../testbed.ts'
import { drainTooMany as drainMajority, switchOff, withDeadHost } from './hosts.ts'
import { followSteps, init, install } from './init.ts'

const HOSTS = { least: 3, most: 5 }
const SHARDS = { least: 2, most: 3 }

export async function failover(scene: Scene, operator: Operator, site: Site): Promise<void> {
  const primaries = async (): Promise<string[]> => (await scene.primaries()).map(({ address }) => address)
  const former = await primaries()
  const { address } = scene.random.pick(
    scene.members(site, 'server').filter(each => !former.includes(each.address)),
  )
  await operator.change(operator.at(site, 'cluster', 'failover', address))
  demand((await primaries()).includes(address), 'job', () => `after the failover ${address} is no primary`)
}

export async function rebalance(scene: Scene, operator: Operator, site: Site): Promise<void> {
  const heavy = await scene.primary()
  const weight = scene.random.between(2, 7)
  await operator.change(operator.at(site, 'cluster', 'rebalance', '--weight', `${heavy.address}=${weight}`))
  const [table] = await scene.ask(heavy, ['CLUSTER', 'NODES'])
  const ranges = /myself.* connected (.*)/
    .exec(`${table}`)[1]
    .split(' ')
    .map(range => range.split('-').map(Number))
  const slots = ranges.reduce((sum, [first, last = first]) => sum + last - first + 1, 0)
  const share = (16_384 * weight) / (weight + scene.variant.shards - 1)
  demand(Math.abs(slots - share) <= 1, 'job', () => `${heavy.address} has ${slots} slots instead of ${share}`)
}

/** Repeats `init` with other hosts or shards, and takes the steps that it prints. */
async function reshape(
  scene: Scene,
  operator: Operator,
  site: Site,
  hosts: Host[],
  moreShards = 0,
): Promise<void> {
  const hostOf = (name: string): Host => hosts.find(host => host.name === name)
  const fresh = hosts.filter(host => !site.hosts.includes(host))
  const going = site.hosts.filter(host => !hosts.includes(host))
  scene.variant = { ...scene.variant, shards: scene.variant.shards + moreShards }
  const printed = await init(scene, operator, site, hosts, '--force')
  for (const name of /for host in (.*); do/.exec(printed)?.[1].split(' ') ?? [])
    await install(site, hostOf(name))
  // Sometimes for longer than a process keeps quiet after its start.
  await scene.bed.sleep(scene.random.pick([0, 0, 0, 0, 3000, 3000, 3000, 45_000]))
  site.hosts = [...hosts, ...going]
  for (const host of going) scene.retireWriter(host)
  await followSteps(operator, site, printed)
  site.hosts = hosts
  for (const host of fresh) scene.startWriter(host)
  await scene.bed.sleep(scene.random.pick([0, 0, 0, 3000, 20_000]))
  for (const [, name, port] of printed.matchAll(/ssh -t (\S+) .* disable --now holdfast-(\d+)/g))
    await hostOf(name).disable(hostOf(name).units.find(unit => portOf(unit) === Number(port)))
  for (const host of going) await switchOff(scene, host)
}

/** Sometimes together with a host. */
export async function addShard(scene: Scene, operator: Operator, site: Site): Promise<void> {
  if (scene.variant.shards === SHARDS.most) await removeShard(scene, operator, site)
  const grows = site.hosts.length < HOSTS.most && scene.random.chance(0.3)
  const fresh = grows ? [await scene.bed.addHost(scene.variant.names)] : []
  await reshape(scene, operator, site, [...site.hosts, ...fresh], 1)
}

export async function removeShard(scene: Scene, operator: Operator, site: Site): Promise<void> {
  if (scene.variant.shards === SHARDS.least) await addShard(scene, operator, site)
  const shrinks = site.hosts.length > HOSTS.least && scene.random.chance(0.5)
  await reshape(scene, operator, site, shrinks ? without(site, await scene.someHost(site)) : site.hosts, -1)
}

export async function addHost(scene: Scene, operator: Operator, site: Site): Promise<void> {
  if (site.hosts.length === HOSTS.most) await removeHost(scene, operator, site)
  await reshape(scene, operator, site, [...site.hosts, await scene.bed.addHost(scene.variant.names)])
}

export async function removeHost(scene: Scene, operator: Operator, site: Site): Promise<void> {
  if (site.hosts.length === HOSTS.least) await addHost(scene, operator, site)
  await reshape(scene, operator, site, without(site, await scene.someHost(site)))
}

export async function removeDeadHost(scene: Scene, operator: Operator, site: Site): Promise<void> {
  if (site.hosts.length === HOSTS.least) await addHost(scene, operator, site)
  await withDeadHost(scene, operator, site, dead => reshape(scene, operator, site, without(site, dead)))
}

function without({ hosts }: Site, host: Host): Host[] {
  return hosts.filter(each => each !== host)
}

/** Among the three hosts of one shard. */
export async function drainTooMany(scene: Scene, operator: Operator, site: Site): Promise<void> {
  const { members } = JSON.parse((await scene.info(await scene.primary())).deployment_record)
  const hosts = site.hosts.filter(({ name }) => members.some(({ host }) => host === name))
  await drainMajority(scene, operator, { ...site, hosts })
}
