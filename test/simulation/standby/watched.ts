/* Two sites of three hosts with servers, sentinels and proxies. West begins as the standby of east. */
import { allCommands } from '../../../server/commands/all.ts'
import { Site } from '../sites/site.ts'
import { VirtualClient } from '../world/client.ts'
import type { Host } from '../world/host.ts'

export const ALL = [1, 2, 3]

class WatchedSite extends Site {
  /** What its sentinels have published. */
  readonly events: string[] = []
  /** The first file of its sentinels. */
  blank = ''

  override boot(...hosts: number[]): void {
    for (const n of hosts) {
      // At this down-after they rest, which makes the scenarios cheap.
      this.sentinels[n].file = this.sentinels[n].file.replace('milliseconds m 500', 'milliseconds m 1000')
      this.blank ||= this.sentinels[n].file
      this.servers[n].commands = allCommands
      this.sentinels[n].onStep = actions => {
        for (const each of actions)
          if (each.type === 'publish') this.events.push(`${each.name} ${each.payload}`)
      }
    }
    super.boot(...hosts)
  }

  get hosts(): Host[] {
    return ALL.flatMap(n => this.host(n))
  }

  get leader() {
    return this.servers.find(each => each?.isReady && each.node.pairing.site?.leads)
  }

  /** The hosts that its running sentinels give to clients. */
  get named(): string {
    const running = this.sentinels.filter(({ isRunning }) => isRunning)
    const hosts = running.map(each => this.ask(each, 'SENTINEL GET-MASTER-ADDR-BY-NAME m')?.[0] ?? 'none')
    return [...new Set(hosts)].join()
  }

  order(verb: 'SWITCH' | 'PROMOTE', server = this.leader ?? this.servers[1]): void {
    const { epoch } = server.node.pairing.site.status().record
    this.until(() => this.ask(server, `SITE ${verb} ${epoch}`) === 'OK')
  }

  /** A client of a proxy. */
  connect(...lines: string[]): VirtualClient {
    const client = new VirtualClient(this.world, this.proxies[1].host)
    for (const line of ['PING', ...lines]) client.ask(line)
    return client
  }
}

export function watched(mode = 'receipt') {
  const east = new WatchedSite(mode, 'east')
  const west = new WatchedSite(mode, 'west', east)
  const { world } = east
  for (const site of [east, west]) for (const n of ALL) site.install(n, ALL)
  world.run(200)
  for (const [id, site] of Object.entries({ east, west })) {
    const record = JSON.stringify({ id, generation: 1, version: 1, members: site.entries(ALL) })
    site.until(() => site.ask(site.servers[1], `DEPLOYMENT FOUND ${record}`) === 'OK')
  }
  west.until(() => west.servers[1].node.deployment.state === 'confirmed')
  const joining = `SITE JOIN ${JSON.stringify(west.servers[1].node.deployment.record)}`
  east.until(() => east.ask(east.servers[1], joining) === 'OK')
  east.until(() => east.leader?.node.pairing.site.status().following === 3)
  world.run(1200)
  const sever = (some: Host[], others: Host[]): void => {
    for (const a of some.flat()) {
      for (const b of others.flat()) {
        world.network.cut(a.host, b.host)
        world.network.cut(b.host, a.host)
      }
    }
  }
  return { east, west, world, sever }
}
