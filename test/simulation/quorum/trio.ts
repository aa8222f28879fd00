/* Three real servers without sentinels, for scenarios that are written step by step. */
import { VirtualClient } from '../world/client.ts'
import type { Machine } from '../world/machine.ts'
import { World } from '../world/world.ts'

export class Trio {
  readonly world = new World(1)
  readonly servers: Machine[] = []
  private readonly config: string

  /** Returns when the replicas are in sync, and in the sync set if the configuration asks for one. */
  constructor(config = 'quorum-writes receipt', count = 3) {
    this.config = `appendonly yes\n${config}\n`
    for (let i = 0; i < count; i++) this.add()
    // Without sentinels, a new primary listens for earlier members before it founds a set.
    this.world.run(/quorum-writes (?!no)/.test(config) ? 1750 : 500)
  }

  add(more = ''): Machine {
    const index = this.servers.length
    this.servers.push(this.world.boot(`10.0.1.${index + 1}`, this.configOf(index) + more))
    return this.servers[index]!
  }

  /** Gives a server whose process has ended the disk of its first day. */
  wipe(server: Machine): void {
    server.replaceDisk(this.configOf(this.servers.indexOf(server)))
  }

  private configOf(index: number): string {
    return this.config + (index === 0 ? '' : 'replicaof 10.0.1.1 6379\n')
  }

  connect({ host }: Machine): VirtualClient {
    return new VirtualClient(this.world, host)
  }

  /** One request on a connection of its own. */
  ask(server: Machine, line: string): string | null {
    const client = this.connect(server)
    const reply = client.ask(line)
    client.close()
    return reply
  }

  /** A field of INFO quorum, without its prefix. */
  info(server: Machine, name: string): string | undefined {
    return this.ask(server, 'INFO quorum')?.split(`\nquorum_${name}:`)[1]?.split('\r')[0]
  }

  until(server: Machine, name: string, value: string): void {
    for (let ms = 0; !server.isReady || this.info(server, name) !== value; ms += 20) {
      if (ms > 30_000)
        throw new Error(`no quorum_${name}:${value}\n${this.world.trace.slice(-40).join('\n')}`)
      this.world.run(20)
    }
  }

  /** Cuts a server off from the other servers; clients still reach it. */
  isolate(server: Machine): void {
    for (const { host } of this.servers.filter(other => other !== server)) {
      this.world.network.cut(server.host, host)
      this.world.network.cut(host, server.host)
    }
  }
}
