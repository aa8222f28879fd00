/**
 * What the jobs on a cluster of Holdfast, Redis or Valkey share. Each plans what a survey finds missing,
 * so it may be interrupted anywhere and run again. Any Mistake ends their waits.
 */

import { Declined } from '../../core/connect/questioner.ts'
import { ownLine, whyNoNode } from '../../core/deployment/cluster.ts'
import { type Cluster, type ClusterNode, contactAt } from '../../core/deployment/model.ts'
import { question } from '../../core/deployment/question.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import type { Address } from '../../core/io/address.ts'
import type { Operation, Step } from '../../core/operation/operation.ts'
import { hasSlots } from './nodes.ts'

/** What a wait still lacks, as a clause; null if nothing. */
type Lack = string | null | Promise<string | null>

/** A blank node is no cluster. */
export async function servingCluster(op: Operation): Promise<Cluster> {
  const cluster = await op.cluster()
  if (cluster.shards.some(hasSlots)) return cluster
  const remedy = 'name a node of one, or run "holdfast cluster create <nodes>"'
  throw new Mistake(`${cluster.nodes[0]!.where} is in no cluster with slots; ${remedy}.`)
}

/** The node at an address, whether it is a member or not. @throws Mistake unless it is heard */
export async function nodeAt(op: Operation, address: Address): Promise<ClusterNode> {
  const server = await question(op.connections, contactAt('server', address))
  const line = ownLine(server)
  if (line === undefined) throw whyNoNode(server) ?? new Mistake(`${server.where} is loading its data.`)
  return { ...server, id: line.id, line }
}

export async function untilNone(op: Operation, lack: () => Lack): Promise<void> {
  await op.until(async () => lack(), { strict: true })
}

/** Returns the first survey in which nothing is lacking. */
export function untilCluster(op: Operation, lackIn: (cluster: Cluster) => Lack): Promise<Cluster> {
  const look = async (): Promise<Cluster | string> => {
    const cluster = await op.cluster()
    return (await lackIn(cluster)) ?? cluster
  }
  return op.until(look, { strict: true })
}

/** Work that takes as long as the data is large does not use up the patience. */
export function busyIf(op: Operation, isBusy: boolean, lack: string): string {
  if (isBusy) op.renew()
  return lack
}

/** For a job inside a step. It tells no plan, which would be only a part of what happens. */
export function inside(op: Operation): Operation {
  return op.within({ tell: line => void (/^The plan:|^ +\d+\. /.test(line) || op.tell(`  ${line}`)) })
}

/** Makes a whole job one step of another. Its dry run comes now, so it refuses before any change. */
export async function rehearsed(
  op: Operation,
  what: string,
  job: (op: Operation) => Promise<unknown>,
): Promise<Step> {
  // The step itself gives the warnings, if it is taken.
  await job(op.within({ dryRun: true, tell: undefined, warn: op.dryRun ? op.warn : () => {} }))
  return { what, take: () => job(inside(op)) }
}

/** Sends subcommands of CLUSTER as one transaction. */
export async function transact(
  op: Operation,
  node: ClusterNode,
  commands: readonly (readonly (string | number)[])[],
): Promise<void> {
  await op.ask(node, 'MULTI')
  for (const words of commands) await op.ask(node, 'CLUSTER', ...words)
  const refusal = (await op.ask<unknown[]>(node, 'EXEC')).find(reply => reply instanceof Declined)
  if (refusal !== undefined) throw new Mistake(`${node.where} refused CLUSTER: ${refusal.text}.`)
}
