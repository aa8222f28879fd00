/* What the tests of `shared-config` have in common. */

import { latin1 } from '../../../shared/bytes/text.ts'
import { VirtualClient } from '../world/client.ts'
import { VirtualFiles } from '../world/disk.ts'
import { PROCESS } from '../world/host.ts'
import { Life } from '../world/life.ts'
import type { Machine } from '../world/machine.ts'
import type { World } from '../world/world.ts'

export const SHARED = 'shared-config yes\nmasteruser holdfast-node\nmasterauth inner'
const LOGIN = 'AUTH holdfast-node inner'

/** A connection that no change of a shared user keeps out. */
export function connect(world: World, { host }: Machine): VirtualClient {
  const client = new VirtualClient(world, host)
  client.ask(LOGIN)
  return client
}

/** The last reply on such a connection, or null. A host that loses its power closes nothing. */
export function admin(world: World, server: Machine, ...lines: string[]): string | null {
  const client = new VirtualClient(world, server.host)
  const replies = [LOGIN, ...lines].map(line => {
    client.send(line)
    world.runUntil(() => client.replies.length > 0 || client.isClosed || !server.isRunning)
    return client.replies.shift() ?? null
  })
  client.close()
  return replies.at(-1)!
}

export function restart(world: World, server: Machine, edit = (config: string) => config): void {
  server.kill()
  const config = new VirtualFiles(server.disk, new Life(world.time, 'editor')).readNow(PROCESS.configFile)
  server.disk.install(PROCESS.configFile, edit(latin1(config)))
  server.boot()
  world.runUntil(() => server.isReady)
  world.run(1500)
}

export function settingOf(servers: readonly Machine[], name: string): string[] {
  return servers.map(({ node }) => node.server.store.text(name))
}

export function knows(servers: readonly Machine[], user: string): boolean[] {
  return servers.map(({ node }) => node.server.host.users.get(user) !== undefined)
}
