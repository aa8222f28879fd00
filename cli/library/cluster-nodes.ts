/*
 * Forms the cluster of a test, and reads what its nodes know. cli/cluster does both for any cluster, but
 * needs a newer Node than a test may have.
 */
import { NodeFlag } from '../../server/cluster/cluster-node.ts'
import { type NodeLine, parseNodesFile } from '../../server/cluster/nodes-file.ts'
import { host } from '../appliance/layout.ts'
import type { Probe } from '../appliance/probe.ts'
import type { TestNode } from './test-node.ts'

export interface ShardPlan {
  /** The first one starts as the primary. */
  readonly servers: TestNode[]
  readonly slots: readonly [first: number, last: number]
}

/** What one node says in CLUSTER NODES. */
interface Opinion {
  readonly probe: Probe<TestNode>
  readonly own: NodeLine
  readonly lines: readonly NodeLine[]
}

/** @returns the opinions of all, or who has none */
export async function opinionsOf(probes: readonly Probe<TestNode>[]): Promise<Opinion[] | string> {
  const texts = await Promise.all(probes.map(probe => probe.ask('CLUSTER', 'NODES')))
  const opinions: Opinion[] = []
  for (const [at, probe] of probes.entries()) {
    const all = parseNodesFile(String(texts[at] ?? ''), false)?.nodes ?? []
    const lines = all.filter(({ flags }) => (flags & NodeFlag.handshake) === 0)
    const own = lines.find(({ flags }) => (flags & NodeFlag.myself) !== 0)
    if (own === undefined) return `${probe.node.name} does not answer`
    opinions.push({ probe, own, lines })
  }
  return opinions
}

/** Takes the steps that are still missing. Returns true if there were none, else one of them. */
export async function form(
  shards: readonly ShardPlan[],
  probes: readonly Probe<TestNode>[],
): Promise<true | string> {
  const dead = shards
    .flatMap(({ servers }) => servers)
    .find(server => !probes.some(({ node }) => node === server))
  const opinions = dead === undefined ? await opinionsOf(probes) : `${dead.name} has ended`
  if (typeof opinions === 'string') return opinions
  let missing: string | undefined
  for (const opinion of opinions) {
    const { probe } = opinion
    for (const step of stepsOf(
      opinion,
      opinions,
      shards.find(({ servers }) => servers.includes(probe.node))!,
    )) {
      const refusal = await probe.refusal('CLUSTER', ...step.map(String))
      missing = `CLUSTER ${step[0]} on ${probe.node.name}: ${refusal ?? 'no effect yet'}`
    }
  }
  return missing ?? true
}

function* stepsOf(
  opinion: Opinion,
  all: readonly Opinion[],
  shard: ShardPlan,
): Generator<(string | number)[]> {
  const { own, lines } = opinion
  const earlier = all.slice(0, all.indexOf(opinion))
  const primary = all.find(({ probe }) => probe.node === shard.servers[0])!
  const knows = (other: Opinion): boolean => lines.some(({ id }) => id === other.own.id)
  if (opinion === primary && own.slots.length === 0) {
    // Equal epochs would be told apart too, and gossip would introduce the nodes, but both take seconds.
    yield ['SET-CONFIG-EPOCH', earlier.length + 1]
    yield ['ADDSLOTSRANGE', ...shard.slots]
  }
  for (const other of earlier)
    if (!knows(other)) yield ['MEET', host, other.probe.node.port, other.own.busPort]
  if (opinion !== primary && own.primary === null && knows(primary)) yield ['REPLICATE', primary.own.id]
}

/** The active server to which all nodes ascribe a shard's slots, or why there is none. */
export function primaryIn(opinions: readonly Opinion[], { servers }: ShardPlan): TestNode | string {
  const members = opinions.filter(({ probe }) => servers.includes(probe.node))
  const primary = members.find(({ own }) =>
    opinions.every(({ lines }) => lines.some(({ id, slots }) => id === own.id && slots.length > 0)),
  )
  const names = servers.map(({ name }) => name).join(', ')
  return primary?.probe.node ?? `the nodes agree on no running primary among ${names}`
}

/** Names a node that has another in the wrong role, or takes it for down. Its vote could be missing. */
export function dissentIn(opinions: readonly Opinion[]): string | undefined {
  for (const { probe, lines } of opinions) {
    const well = lines.filter(({ flags }) => (flags & (NodeFlag.pfail | NodeFlag.fail)) === 0)
    const other = opinions.find(({ own }) => well.find(({ id }) => id === own.id)?.primary !== own.primary)
    if (other !== undefined) return `${probe.node.name} does not see ${other.probe.node.name} as it is`
  }
  return undefined
}
