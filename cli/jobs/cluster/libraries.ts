/** The function libraries of a cluster's shards, which should be the same on all. */
import { listed } from '../../../shared/health/cluster.ts'
import { parseRows } from '../../../shared/health/fields.ts'
import { type Problem, problem } from '../../../shared/health/verdict.ts'
import type { Cluster, ClusterNode } from '../../core/deployment/model.ts'
import { attempt } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import type { Operation } from '../../core/operation/operation.ts'
import { hasSlots, infoOf } from './nodes.ts'

const COPIES_MAX = 10

/** The code by name. As source, because not every maker reads the others' FUNCTION DUMP. */
async function librariesOf(op: Operation, node: ClusterNode): Promise<Map<string, string>> {
  const reply = await attempt(op.ask(node, 'FUNCTION', 'LIST', 'WITHCODE'))
  if (reply instanceof Mistake && !/unknown command/.test(reply.message)) throw reply
  return new Map(parseRows(reply).map(row => [row.library_name ?? '', row.library_code ?? '']))
}

/** A client may change a library meanwhile, so this ends only when a look finds nothing to copy. */
export async function copyFunctions(op: Operation, from: ClusterNode, to: ClusterNode): Promise<void> {
  const copied = new Set<string>()
  for (let round = 0; round < COPIES_MAX; round++) {
    const [present, wanted] = [await librariesOf(op, to), await librariesOf(op, from)]
    const lacking = [...wanted].filter(([name, code]) => present.get(name) !== code)
    const deleted = [...copied].filter(name => present.has(name) && !wanted.has(name))
    if (lacking.length + deleted.length === 0) return
    for (const name of deleted) await attempt(op.ask(to, 'FUNCTION', 'DELETE', name))
    for (const [name, code] of lacking) {
      await op.ask(to, 'FUNCTION', 'LOAD', 'REPLACE', code)
      copied.add(name)
    }
  }
  throw new Mistake(
    `The function libraries of ${from.where} keep changing; repeat this when they are at rest.`,
  )
}

/** Redis and Valkey tell only how many they have. */
export function libraryProblems({ shards }: Cluster): Problem[] {
  const primaries = shards.filter(hasSlots).map(({ primary }) => primary)
  for (const field of ['librariesDigest', 'libraries'] as const) {
    const telling = primaries.filter(node => infoOf(node)[field] !== null)
    const [usual, ...others] = [...Map.groupBy(telling, node => infoOf(node)[field]).values()]
      .map(nodes => nodes.map(({ where }) => where))
      .sort((a, b) => b.length - a.length)
    const facts = (where: string): string =>
      `The shard of ${where} has other function libraries than ${listed(usual!)}.`
    if (others.length > 0) return others.flat().map(where => problem('libraries-differ', where, facts(where)))
  }
  return []
}
