/* What can happen to a cluster. Each fault ends by itself after its time, and says what it did. */
import { type Done, names } from '../attempts.ts'
import type { Machine } from '../world/machine.ts'
import type { SeededRandom } from '../world/random.ts'
import { clusterOf, idOf, type Shards } from './shards.ts'

export interface Scene {
  readonly shards: Shards
  readonly dice: SeededRandom
  readonly ms: number
}

type Way = 'both ways' | 'outgoing' | 'incoming' | 'from some'

function primaries({ shards }: Scene): Machine[] {
  return shards.servers.filter(server => clusterOf(server).topology.myself.isVoter)
}

/** Mostly one primary; else one server, any set, or all. */
function victims(scene: Scene): Machine[] {
  const { shards, dice } = scene
  const choice = dice.below(10)
  if (choice < 7)
    return [dice.pick(choice < 5 && primaries(scene).length > 0 ? primaries(scene) : shards.servers)]
  return shards.servers.filter(() => choice === 9 || dice.chance(0.4))
}

export function crash(scene: Scene, stop: (server: Machine) => void, servers = victims(scene)): Done {
  for (const server of servers) {
    stop(server)
    scene.shards.bootIn(server, scene.dice.between(Math.ceil(scene.ms / 2), scene.ms))
  }
  return names(servers)
}

/** Sets fields for the time of the fault, and then back to their usual values. */
export function during<T extends object>(
  { shards, ms }: Scene,
  object: T,
  bad: Partial<T>,
  usual: Partial<T>,
): string {
  Object.assign(object, bad)
  shards.world.time.after(ms, () => Object.assign(object, usual))
  return JSON.stringify(bad)
}

export function failOver({ shards, dice }: Scene, mode: string, of?: Machine): Done {
  const replicas = shards.servers.filter(server => {
    const { primary } = clusterOf(server).topology.myself
    return primary !== null && (of === undefined || primary.id === idOf(of))
  })
  if (replicas.length === 0) return null
  const replica = dice.pick(replicas)
  shards.command([replica, `CLUSTER FAILOVER${mode}`])
  return replica.host
}

export function partition(
  { shards, dice, ms }: Scene,
  inside: readonly Machine[],
  ways: readonly Way[],
): Done {
  const { network, time } = shards.world
  const way = dice.pick(ways)
  for (const { host } of inside) {
    for (const other of shards.servers) {
      if (inside.includes(other) || (way === 'from some' && dice.chance(0.5))) continue
      if (way !== 'incoming') network.cut(host, other.host)
      if (way !== 'outgoing') network.cut(other.host, host)
    }
  }
  time.after(ms, () => network.heal())
  return names(inside) && `${names(inside)}, ${way}`
}

export const CLUSTER_FAULTS = {
  kill: scene => crash(scene, server => server.kill()),
  'power loss': scene => crash(scene, server => server.losePower()),
  'swapped addresses'(scene) {
    const { shards, dice } = scene
    const one = dice.pick(shards.servers)
    const other = dice.pick(shards.servers.filter(server => server !== one))
    const text = crash(scene, server => server.kill(), [one, other])
    ;[one.disk, other.disk] = [other.disk, one.disk]
    return text
  },
  pause(scene) {
    const servers = victims(scene)
    for (const server of servers) server.pause(scene.ms)
    return names(servers)
  },
  'clock jump'({ shards, dice }) {
    const server = dice.pick(shards.servers)
    server.skewMs += dice.pick([-1, 1]) * dice.pick([2500, 60_000, 3_600_000])
    return server.host
  },
  partition: scene => partition(scene, victims(scene), ['both ways', 'both ways', 'outgoing', 'from some']),
  'packet loss': scene =>
    during(
      scene,
      scene.shards.world.network,
      { lostPerMille: scene.dice.pick([20, 200, 600]) },
      { lostPerMille: 0 },
    ),
  delay: scene =>
    during(
      scene,
      scene.shards.world.network,
      { slowestMs: scene.dice.pick([10, 60, 400]) },
      { slowestMs: 0.5 },
    ),
  reset({ shards, dice }) {
    const sockets = [...shards.world.network.sockets].filter(() => dice.chance(0.2))
    for (const socket of sockets) socket.reset()
    return sockets.length === 0 ? null : `${sockets.length} connections`
  },
  'failing fsync'(scene) {
    const { disk, host } = scene.dice.pick(scene.shards.servers)
    return `${host} ${during(scene, disk, { failsSyncs: true }, { failsSyncs: false })}`
  },
  'slow disk'(scene) {
    const { disk, host } = scene.dice.pick(scene.shards.servers)
    return `${host} ${during(scene, disk, { slowestMs: scene.dice.pick([30, 300]) }, { slowestMs: 2 })}`
  },
  SIGTERM({ shards, dice }) {
    const server = dice.pick(shards.servers)
    server.signal('SIGTERM')
    return server.host
  },
  failover: scene => failOver(scene, ''),
  'forced failover': scene => failOver(scene, ' FORCE'),
} satisfies Record<string, (scene: Scene) => Done>
