/* Numbered hosts with a real server and sentinel each, and an operator who runs the code of cli/jobs/members. */

import { bareTarget } from '../../../cli/core/connect/target.ts'
import { type Operation, type OperationOptions, operate } from '../../../cli/core/operation/operation.ts'
import { changeMembers } from '../../../cli/jobs/members/change.ts'
import { found } from '../../../cli/jobs/members/found.ts'
import type { DeploymentMember } from '../../../shared/replication/deployment.ts'
import { VirtualClient } from '../world/client.ts'
import type { Machine } from '../world/machine.ts'
import { SentinelMachine } from '../world/sentinel-machine.ts'
import { ToolProcess } from '../world/tool-ports.ts'
import { isQuestion, type Witness } from '../world/tool-stream.ts'
import { World } from '../world/world.ts'

export const server = (n: number): DeploymentMember => ({
  kind: 'server',
  host: `10.0.1.${n}`,
  port: 6379,
  role: 'voter',
})
export const sentinel = (n: number): DeploymentMember => ({
  kind: 'sentinel',
  host: `10.0.2.${n}`,
  port: 26379,
})
export const hosts = (...numbers: number[]) => numbers.flatMap(n => [server(n), sentinel(n)])

export class Estate {
  readonly world: World
  readonly servers = new Map<number, Machine>()
  readonly sentinels = new Map<number, SentinelMachine>()
  readonly told: string[] = []
  /** The requests that change something. */
  readonly orders: string[] = []
  beforeOrder: () => void = () => {}
  /** For the servers that start from now on. */
  directives: string[]
  private readonly mode: string

  constructor(mode = 'receipt', id = 'one', seed = 1, directives: string[] = []) {
    this.directives = directives
    this.world = new World(seed)
    this.mode = mode
    for (const n of [1, 2, 3]) this.start(n, 1, id)
  }

  /** With one key. */
  static async founded(mode = 'receipt', seed = 1, directives: string[] = []): Promise<Estate> {
    const it = new Estate(mode, 'one', seed, directives)
    await it.found()
    it.ask(1, 'SET k v')
    it.world.run(100)
    it.orders.length = 0
    return it
  }

  /** With empty disks, and files that name `first` as the primary. */
  start(n: number, first = n, id = 'one'): void {
    this.startServer(n, first, id)
    const lines = [
      `monitor m ${server(first).host} 6379 2`,
      'down-after-milliseconds m 1000',
      'failover-timeout m 5000',
    ]
    if (id) lines.push(`deployment-id m ${id}`)
    const machine = new SentinelMachine(
      this.world,
      sentinel(n).host,
      lines.map(line => `sentinel ${line}\n`).join(''),
    )
    this.sentinels.set(n, machine)
    machine.boot()
  }

  startServer(n: number, first = n, id = 'one', mode = this.mode): void {
    const lines = ['appendonly yes', `quorum-writes ${mode}`, ...this.directives]
    if (id) lines.push(`deployment-id ${id}`)
    if (first !== n) lines.push(`replicaof ${server(first).host} 6379`)
    this.servers.get(n)?.kill()
    this.servers.set(n, this.world.boot(server(n).host, `${lines.join('\n')}\n`))
  }

  kill(...numbers: number[]): void {
    for (const n of numbers) {
      this.servers.get(n).kill()
      this.sentinels.get(n)?.kill()
    }
  }

  ask(n: number, line: string): string | null {
    const client = new VirtualClient(this.world, server(n).host)
    const reply = client.ask(line)
    client.close()
    return reply
  }

  /** Waits for a confirmed one that a sentinel names. */
  primary(): number {
    const isNamed = (host: string) =>
      [...this.sentinels.values()].some(({ state }) => state.masters.get('m').primary.host === host)
    const find = () =>
      [...this.servers].find(
        ([, { host, isReady, node }]) => isReady && isNamed(host) && node.deployment.state === 'confirmed',
      )
    this.world.runUntil(() => find() !== undefined)
    return find()[0]
  }

  found(more: Partial<Parameters<typeof found>[1]> = {}) {
    return this.operate(op => found(op, { members: hosts(1, 2, 3), ...more }))
  }

  change(
    wanted: Parameters<typeof changeMembers>[1],
    options: Parameters<typeof changeMembers>[2] & OperationOptions = {},
  ) {
    return this.operate(op => changeMembers(op, wanted, options), options)
  }

  operate<T>(job: (op: Operation) => Promise<T>, more: OperationOptions = {}): Promise<T> {
    const seeds = [...this.sentinels.keys()].map(sentinel)
    const options = { seeds, waitMs: 30_000, tell: line => this.told.push(line), ...more }
    return this.finish(() => operate({ ...bareTarget([]), name: 'm' }, options, job))
  }

  /** A command line, aimed at the sentinels. */
  holdfast(line: string, tool = this.tool()) {
    return tool.run([...line.split(' '), '-u', [...this.sentinels.keys()].map(n => sentinel(n).host).join()])
  }

  finish<T>(work: () => Promise<T>): Promise<T> {
    return this.tool().finish(work)
  }

  tool(): ToolProcess {
    const witness: Witness = (_, words) => {
      if (isQuestion(words)) return undefined
      this.beforeOrder()
      this.orders.push(words.join(' '))
    }
    return new ToolProcess(this.world, { witness })
  }
}
