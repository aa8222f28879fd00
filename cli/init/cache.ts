/*
 * The files of a cache say who its first members are. So it needs no command to begin: neither at first, nor
 * after all hosts have lost everything but these files.
 */
import { quoteIfNeeded } from '../../shared/config/split-args.ts'
import type { DeploymentMember } from '../../shared/replication/deployment.ts'
import type { LastRun } from './last-run.ts'
import { inShards, type Plan, type Service, serversIn } from './plan.ts'

interface FirstMembers {
  /** The programs whose files end with the text. */
  readonly kind: Service['kind']
  readonly text: string
}

/** Null for a store, and after a change of hosts or shards: new members must wait until they are added. */
export function firstMembers(plan: Plan, id: string, { text: former }: LastRun): FirstMembers | null {
  const line = plan.shards > 0 ? shardsLine(plan) : recordLine(plan, id)
  if (!plan.cache || (former && !former.includes(line))) return null
  const text = `# A cache begins with these members if nobody knows of others.\n${line}\n`
  return { kind: plan.shards > 0 ? 'server' : 'sentinel', text }
}

function recordLine({ name, services }: Plan, id: string): string {
  const members = services.map(
    ({ kind, host, port }): DeploymentMember => ({
      kind,
      host,
      port,
      role: kind === 'server' ? 'voter' : undefined,
    }),
  )
  const record = JSON.stringify({ id, generation: 1, version: 1, members })
  return `sentinel known-deployment ${name} ${quoteIfNeeded(record)}`
}

/** Neighbours in the plan have different hosts. The one whose host has the fewest primaries comes first. */
function shardsLine(plan: Plan): string {
  const leading: string[] = []
  const load = ({ host }: Service): number => leading.filter(each => each === host).length
  const shards = inShards(serversIn(plan)).map(nodes => {
    nodes.sort((a, b) => load(a) - load(b))
    leading.push(nodes[0]!.host)
    return nodes.map(({ host, port, busPort }) => `${host}:${port}@${busPort}`).join()
  })
  return `cache-first-shards ${quoteIfNeeded(shards.join(' '))}`
}
