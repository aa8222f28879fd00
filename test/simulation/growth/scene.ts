/* A deployment with sentinels and two proxies, and an empty cluster beside it. */
import { allCommands } from '../../../server/commands/all.ts'
import { illness } from '../checkers/health.ts'
import { QuorumShards } from '../cluster-quorum/quorum-shards.ts'
import { Deployment } from '../quorum/deployment.ts'
import { setIllness } from '../quorum/status.ts'
import { VirtualClient } from '../world/client.ts'
import type { Machine } from '../world/machine.ts'
import { ProxyMachine } from '../world/proxy-machine.ts'
import { ToolProcess } from '../world/tool-ports.ts'
import type { Witness } from '../world/tool-stream.ts'

const DIRECTIVES = ['appendonly yes', 'save ""', 'shared-config yes', 'repl-diskless-sync-delay 0']
const CLUSTER = ['deployment-id grown', 'quorum-writes receipt', 'quorum-lease 400', 'quorum-timeout 2000']

export class Scene {
  readonly old: Deployment
  readonly shards: QuorumShards
  readonly proxies: ProxyMachine[]

  constructor(seed = 1, more: string[] = []) {
    const setup = {
      servers: 3,
      sentinels: 3,
      downAfterMs: 400,
      failoverTimeoutMs: 1000,
      lastNeverPromoted: false,
    }
    const quorum = {
      mode: 'receipt',
      late: false,
      leaseMs: 300,
      timeoutMs: 2000,
      priorities: [100, 100, 100],
    } as const
    const old = (this.old = new Deployment(seed, { ...setup, directives: [...DIRECTIVES, ...more] }, quorum))
    const { world } = old
    this.proxies = ['10.0.3.1', '10.0.3.2'].map(host => new ProxyMachine(world, host, old.sentinels))
    for (const server of old.servers) server.commands = allCommands
    for (const host of [...old.hosts, ...this.proxies]) host.boot()
    const directives = [...DIRECTIVES, ...more, ...CLUSTER, 'cluster-require-full-coverage no']
    this.shards = new QuorumShards(seed, {
      shards: 3,
      servers: 9,
      nodeTimeoutMs: 1000,
      directives,
      beside: world,
    })
    for (const server of this.shards.servers) server.commands = allCommands
    this.shards.form()
    this.shards.found()
    this.shards.until(() => (illness(old) ?? setIllness(old) ?? this.shards.setIllness()) === null)
  }

  get world() {
    return this.old.world
  }

  get primary(): Machine {
    return this.old.primaries[0]
  }

  get reasons(): string[] {
    return this.proxies.flatMap(({ reasons }) => [...reasons.values()]).filter(reason => reason !== 'client')
  }

  connect(lines: string[] = [], proxy = 0): VirtualClient {
    const client = new VirtualClient(this.world, this.proxies[proxy].host)
    for (const line of ['PING', ...lines]) client.ask(line)
    return client
  }

  ask(line: string, { host }: Pick<Machine, 'host'> = this.proxies[0]): string | null {
    return new VirtualClient(this.world, host).ask(line)
  }

  /** @param witness hears each request of the tool before it is sent */
  tool(witness?: Witness): ToolProcess {
    return new ToolProcess(this.world, { witness })
  }

  /** Before the first request with this beginning, it waits while a client sends those. */
  toolThatDoes(step?: string, client?: VirtualClient, lines: string[] = [], waitMs = 500): ToolProcess {
    const { time } = this.world
    let isDue = step !== undefined
    return this.tool((_, words) => {
      if (!isDue || !words.join(' ').startsWith(step!)) return undefined
      isDue = false
      for (const line of lines) client!.send(line)
      return new Promise(resolve => void time.after(waitMs, () => resolve(time.settle())))
    })
  }

  adopt(flags: string[] = [], tool = this.tool()) {
    const [from, to] = [this.old.sentinels, this.shards.servers].map(all => all.map(({ host }) => host))
    const sentinels = from.map(host => `${host}:26379`).join()
    return tool.run(['cluster', 'adopt', sentinels, to.join(), '--for', '0', ...flags])
  }
}
