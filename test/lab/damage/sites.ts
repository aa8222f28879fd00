// Three servers whose files can be damaged: those of a deployment of the lab, or of a plain `holdfast up`.

import { host, type Node } from '../../../cli/core/local/layout.ts'
import type { Medium } from '../../support/harms.ts'
import { Appliance } from '../appliance/appliance.ts'
import { Connection } from '../appliance/connection.ts'
import { kill, objectionOf, pidOf, startUp } from '../appliance/up.ts'
import { LabCluster } from '../cluster.ts'
import type { DeploymentName, Settings } from '../deployment.ts'
import type { Network } from '../network.ts'
import { systems } from '../systems.ts'
import { RealMedium } from './medium.ts'

export interface Member {
  readonly host: { readonly address: string }
  readonly port: number
  readonly connection: Connection
  readonly medium: Medium
  readonly logPath: string
  signal(signal: 'SIGSTOP' | 'SIGCONT'): void
  kill(): Promise<void>
  start(): void
}

export interface Site {
  readonly members: readonly Member[]
  /** Why it is not healthy, or undefined. */
  defect(): Promise<string | undefined>
  /** Asks for a planned failover. */
  promote(member: Member): Promise<unknown>
  /** Runs a tool of `holdfast` on it. @returns its output if it fails */
  objection(tool: string): Promise<string | undefined>
}

function failOver(sentinel: Connection, { host, port }: Member): Promise<unknown> {
  return sentinel.ask('SENTINEL', 'FAILOVER', 'mymaster', 'TO', host.address, port)
}

export async function startLabSite(network: Network, name: DeploymentName, given: Settings): Promise<Site> {
  // With so short a backlog, a replica that was away is fed from the primary's files.
  const settings = {
    ...given,
    directives: [...given.directives, 'repl-backlog-size 16kb', 'scrub-interval 1'],
  }
  const deployment = await (name === 'cluster'
    ? LabCluster.start(systems.quorum, network, settings, 9)
    : Appliance.start(systems.quorum, network, settings))
  const [sentinel] = deployment.sentinels
  const entry = sentinel ?? deployment.primary
  return {
    members: deployment.servers.map(server =>
      Object.assign(server, { medium: new RealMedium(server.path, server.disk) }),
    ),
    defect: () => deployment.defect(),
    promote: member =>
      sentinel ? failOver(sentinel.connection, member) : member.connection.ask('CLUSTER', 'FAILOVER'),
    objection: tool => objectionOf(tool, `${entry.host.address}:${entry.port}`),
  }
}

export async function startUpSite(directory: string): Promise<Site> {
  const { nodes, objection } = await startUp(directory)
  const sentinel = new Connection(host, nodes.at(-1)!.port)
  return {
    members: nodes.filter(({ kind }) => kind === 'server').map(supervised),
    defect: () => objection('status'),
    promote: member => failOver(sentinel, member),
    objection,
  }
}

function supervised(node: Node): Member {
  const { directory, logPath, port } = node
  return {
    host: { address: host },
    port,
    connection: new Connection(host, port),
    medium: new RealMedium(directory),
    logPath,
    signal: signal => process.kill(pidOf(node), signal),
    kill: () => kill(node),
    // The supervisor does that.
    start() {},
  }
}
