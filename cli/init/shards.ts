/*
 * A later run for a cluster with other hosts, or another number of shards. The nodes that run keep their
 * hosts and ports as far as they can, so the output remembers which of them form a shard.
 */

import type { Place } from '../core/deployment/model.ts'
import { addressText } from '../core/io/address.ts'
import { shellWord } from '../core/output/hints.ts'
import { changeLayout, type Layout, type LayoutChange } from '../jobs/cluster/layout.ts'
import { placeNodes } from '../jobs/cluster/plan.ts'
import { formerRunIn, type LastRun } from './last-run.ts'
import type { Output } from './output.ts'
import { COPIES, clusterNode, inShards, type Plan } from './plan.ts'

/**
 * The change that this run makes, or else the last one; undefined if there has been none.
 * @param plan that of a first run with these flags
 */
export function changeOfNodes(output: Output, last: LastRun, plan: Plan): LayoutChange | undefined {
  const nodes = (last.files ?? []).flatMap((file): Place[] => {
    const [, host, port] = /^(.+)\/redis-(\d+)\.conf$/.exec(file) ?? []
    return host === undefined ? [] : [{ host, port: Number(port) }]
  })
  if (plan.shards === 0 || nodes.length === 0 || nodes.length % COPIES !== 0) return undefined
  const noted = formerRunIn(output)?.nodes
  // The operator may have brought earlier files back.
  const isCurrent = noted?.to.flat().length === nodes.length && except(nodes, noted.to.flat()).length === 0
  const from = isCurrent ? noted.to : firstLayout(output, nodes, plan.cache)
  const coming = plan.hosts.filter(host => !last.hosts.includes(host))
  const going = last.hosts.filter(host => !plan.hosts.includes(host))
  if (coming.length !== going.length || from.length !== plan.shards)
    return changeLayout(from, plan.hosts, plan.shards, newNodes(output, plan.services[0]!.port))
  if (coming.length === 0) return isCurrent ? noted : undefined
  const replaced = ({ host, port }: Place): Place => ({ host: coming[going.indexOf(host)] ?? host, port })
  return { from, to: from.map(shard => shard.map(replaced)) }
}

/** As `cluster create` has divided the nodes of a first run, or as a cache has by itself. */
function firstLayout(output: Output, nodes: readonly Place[], isCache: boolean): Layout {
  const zoneOf = (node: Place): string =>
    /^availability-zone (.+)$/m.exec(
      output.read(`${node.host}/${clusterNode(node).configFile}`) ?? '',
    )?.[1] ?? ''
  const planned = nodes.map(node => ({ ...node, zone: zoneOf(node) })).sort((a, b) => a.port - b.port)
  return isCache ? inShards(planned) : placeNodes(planned, COPIES - 1)
}

/** No port is used again, because the host may still have the files of the node that has left it. */
function newNodes(output: Output, firstPort: number): (host: string) => Place {
  const next = new Map<string, number>()
  return host => {
    let port = next.get(host) ?? firstPort
    while (output.read(`${host}/${clusterNode({ host, port }).configFile}`) !== undefined) port++
    next.set(host, port + 1)
    return { host, port }
  }
}

export function except(nodes: readonly Place[], others: readonly Place[]): Place[] {
  const excluded = new Set(others.map(addressText))
  return nodes.filter(node => !excluded.has(addressText(node)))
}

/** The words after `holdfast`. Nodes leave together, because a removal needs all that stay. */
export function commandsFor({ from, to }: LayoutChange): string[] {
  const list = (nodes: readonly Place[]): string => shellWord(nodes.map(addressText).join())
  const leaving = except(from.flat(), to.flat())
  const kept = to.slice(0, from.length)
  const staying = except(from.flat(), leaving)
  const cluster = list(staying.length > 0 ? staying.slice(0, COPIES) : from[0]!)
  const removal =
    to.length < from.length
      ? `cluster remove-node ${list(to[0]!)} ${list(leaving)}`
      : `members remove ${list(leaving)} -u ${list(to[0]!)}`
  return [
    ...kept.flatMap((shard, at) => {
      const [sibling = from[at]![0]!] = except(from[at]!, leaving)
      return except(shard, from[at]!).map(
        node => `cluster add-replica ${cluster} ${list([node])} --of ${list([sibling])}`,
      )
    }),
    ...(leaving.length > 0 ? [removal] : []),
    ...to.slice(from.length).map(shard => `cluster add-shard ${list(to[0]!)} ${list(shard)}`),
  ]
}
