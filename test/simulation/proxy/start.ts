/* A proxy before three servers and three sentinels, for scenarios. */
import { allCommands } from '../../../server/commands/all.ts'
import { illness } from '../checkers/health.ts'
import { Deployment } from '../quorum/deployment.ts'
import { setIllness } from '../quorum/status.ts'
import { VirtualClient } from '../world/client.ts'
import type { Machine } from '../world/machine.ts'
import { ProxyMachine } from '../world/proxy-machine.ts'

export const DOWN_AFTER_MS = 400

/** With an `id`, the caller founds the deployment. */
export function start(
  mode: 'receipt' | 'no' = 'receipt',
  directives: string[] = [],
  config = '',
  id?: string,
) {
  const setup = {
    servers: 3,
    sentinels: 3,
    downAfterMs: DOWN_AFTER_MS,
    failoverTimeoutMs: 1000,
    lastNeverPromoted: false,
  }
  const deployment = new Deployment(
    1,
    { ...setup, id, directives: ['appendonly yes', ...directives] },
    { mode, late: false, leaseMs: 300, timeoutMs: 600, priorities: [100, 100, 100] },
  )
  const { world, servers, sentinels } = deployment
  const proxy = new ProxyMachine(world, '10.0.3.1', sentinels, config)
  for (const server of servers) server.commands = allCommands
  for (const host of [...deployment.hosts, proxy]) host.boot()
  for (let n = 0; n < 100 && (illness(deployment) ?? setIllness(deployment)) !== null; n++) world.run(100)
  const ask = (line: string, { host }: Machine = deployment.primaries[0]) =>
    new VirtualClient(world, host).ask(line)
  return {
    deployment,
    world,
    servers,
    proxy,
    ask,
    reasons: () => [...proxy.reasons.values()],
    connect(...lines: string[]): VirtualClient {
      const client = new VirtualClient(world, proxy.host)
      for (const line of ['PING', ...lines]) client.ask(line)
      return client
    },
    /** The requests run, and their replies never arrive. */
    unheard(client: VirtualClient, ...lines: string[]): void {
      world.network.cut(servers[0].host, proxy.host)
      for (const line of lines) client.send(line)
      world.run(30)
    },
    failOver(): void {
      servers[0].losePower()
      world.run(1500)
    },
  }
}
