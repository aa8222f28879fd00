/*
 * The nodes that have ended during the start. An appliance that has been founded goes on without one
 * sentinel, and without one server of each shard, as it would if they ended later.
 */
import { hasOwnPrimary } from '../../shared/replication/sites.ts'
import { askServer } from './health.ts'
import type { Node } from './layout.ts'
import type { Probe } from './probe.ts'

export class Absentees {
  /** Why the start has to be given up. */
  failure: string | undefined
  /** With the report of its end. */
  readonly nodes: Map<Node, string> = new Map()

  /** Returns whether the others may do without it. */
  add(node: Node, report: string): boolean {
    const isSecond = this.nodes.keys().some(({ kind, shard }) => kind === node.kind && shard === node.shard)
    this.nodes.set(node, report)
    if (isSecond) this.failure ??= report
    return this.failure === undefined
  }

  /** What keeps the others from serving. */
  async problems(probes: readonly Probe[]): Promise<string[]> {
    const problems: string[] = []
    const [members, led] = [new Set<Node['shard']>(), new Set<Node['shard']>()]
    for (const probe of probes) {
      const { kind, name, shard } = probe.node
      const view = kind === 'server' ? await askServer(probe) : undefined
      const answers = kind === 'server' ? view !== undefined : await probe.answers()
      if (!answers && !this.nodes.has(probe.node)) problems.push(`${name} does not answer`)
      if (!view?.info.deployment_record) continue
      members.add(shard)
      if ((view.role === 'primary' && view.isReady) || !hasOwnPrimary(view.info.site_role)) led.add(shard)
    }
    if (problems.length === 0 && members.size === 0) this.failure ??= this.nodes.values().next().value
    return members.size > led.size ? [...problems, 'a primary is missing'] : problems
  }
}
