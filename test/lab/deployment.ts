// What the lab takes through faults: a primary with two replicas, under sentinels or as a shard of a cluster.
import type { Daemon } from './appliance/daemon.ts'
import type { System } from './systems.ts'

export const deployments = ['sentinels', 'cluster'] as const
export type DeploymentName = (typeof deployments)[number]

export interface Settings {
  /** For configuration files, data, logs and journals. */
  directory: string
  /** A cluster's node timeout is twice this, as in `holdfast up`. */
  downAfterMs: number
  /** Further lines for every server. */
  directives: readonly string[]
  /** The result of `buildSlowDisk`, if a fault needs it. */
  diskLibrary?: string | undefined
}

export interface Deployment {
  readonly system: System
  /** The primary and its replicas. */
  readonly servers: readonly Daemon[]
  /** With the nodes of the other shards. */
  readonly allServers: readonly Daemon[]
  readonly sentinels: readonly Daemon[]
  /** The primary when the deployment was last found healthy. */
  readonly primary: Daemon
  /** Why it is not healthy, or undefined. */
  defect(): Promise<string | undefined>
  /** Asks for a planned failover, and returns the reply. */
  handOver(): Promise<unknown>
}

export function expectRunning(daemons: readonly Daemon[]): void {
  const ended = daemons.find(daemon => !daemon.isRunning)
  if (ended !== undefined) throw new Error(`the process at ${ended.host.address}:${ended.port} has exited`)
}

/** @returns the primary if the other two servers follow it, or else what is wrong */
export async function findPrimary({
  system,
  servers,
}: Pick<Deployment, 'system' | 'servers'>): Promise<Daemon | string> {
  const infos = await Promise.all(servers.map(server => server.connection.info()))
  const roles = infos.map(info => info.role ?? 'unknown')
  if (roles.toSorted().join() !== 'master,slave,slave') return `the servers' roles are ${roles.join(', ')}`
  const primary = servers[roles.indexOf('master')]!
  for (const [at, info] of infos.entries()) {
    const leads = servers[at] === primary
    const wanted: Record<string, string> = leads
      ? { connected_slaves: '2', master_failover_state: 'no-failover' }
      : { master_host: primary.host.address, master_link_status: 'up' }
    if (system.quorum) {
      Object.assign(wanted, {
        quorum_state: leads ? 'leader' : 'follower',
        quorum_members: '3',
        quorum_intact: '1',
      })
    }
    const wrong = Object.keys(wanted).find(name => info[name] !== wanted[name])
    if (wrong !== undefined) return `server ${at + 1} has ${wrong}:${info[wrong]}`
  }
  return primary
}
