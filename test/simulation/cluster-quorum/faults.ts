/* What happens to a cluster with quorum writes, in addition to the faults of all clusters. */
import type { Done } from '../attempts.ts'
import { CLUSTER_FAULTS } from '../cluster/faults.ts'
import { openSlotsAt } from '../cluster/observer.ts'
import type { Operator } from '../cluster/operator.ts'
import { idOf, slotOf } from '../cluster/shards.ts'
import { statusOf } from '../quorum/status.ts'
import type { Machine } from '../world/machine.ts'
import type { SeededRandom } from '../world/random.ts'
import type { QuorumShards } from './quorum-shards.ts'
import type { Journal } from './slot-client.ts'

export interface Scene {
  readonly shards: QuorumShards
  readonly journal: Journal
  /** The lists whose slots move atomically, and the one whose slot moves by MIGRATE. */
  readonly lists: readonly string[]
  readonly keyList: string
  readonly operator: Operator
  readonly dice: SeededRandom
  readonly ms: number
}

/** The longest time from the beginning of a migration or an election to the strike that interrupts it. */
export const AMBUSH_MAX_MS = 120

type Strike = (scene: Scene, server: Machine) => void

function cutOff(others: (scene: Scene, server: Machine) => Machine[], isBothWays: boolean): Strike {
  return (scene, server) => {
    const { network, time } = scene.shards.world
    for (const { host } of others(scene, server).filter(other => other !== server)) {
      network.cut(server.host, host)
      if (isBothWays) network.cut(host, server.host)
    }
    time.after(scene.ms, () => network.heal())
  }
}

const all = ({ shards }: Scene): Machine[] => shards.servers
const own = ({ shards }: Scene, server: Machine): Machine[] => shards.nodesOf(shards.shardOf(server))
const foreign = (scene: Scene, server: Machine): Machine[] =>
  all(scene).filter(other => !own(scene, server).includes(other))

const STRIKES = {
  kill({ shards, ms }, server) {
    server.kill()
    shards.bootIn(server, ms)
  },
  pause: ({ ms }, server) => server.pause(ms),
  isolation: cutOff(all, true),
  'nothing leaves': cutOff(all, false),
  'cut from its shard': cutOff(own, true),
  'cut from the other shards': cutOff(foreign, true),
  takeover(scene, server) {
    const replica = scene.dice.pick(own(scene, server).filter(other => other !== server))
    scene.shards.command([replica, `CLUSTER FAILOVER${scene.dice.pick(['', ' TAKEOVER'])}`])
  },
} satisfies Record<string, Strike>

export function strike(scene: Scene, server: Machine): string {
  const name = scene.dice.pick(Object.keys(STRIKES) as (keyof typeof STRIKES)[])
  STRIKES[name](scene, server)
  return `${name} at ${server.host}`
}

/** Soon strikes one of these, and sometimes another. */
function ambush(scene: Scene, servers: readonly Machine[]): void {
  const { dice, shards } = scene
  for (let strikes = dice.pick([1, 1, 2]); strikes > 0; strikes--) {
    shards.world.time.after(dice.unit() * dice.pick([15, 40, AMBUSH_MAX_MS]), () => {
      shards.world.note('*', `FAULT in between: ${strike(scene, dice.pick(servers))} (${scene.ms} ms)`)
    })
  }
}

function aLeader({ shards, dice }: Scene): Machine {
  return shards.leaderOf(dice.below(shards.setup.shards)) ?? dice.pick(shards.servers)
}

function otherShard({ shards, dice }: Scene, shard: number): number {
  return (shard + dice.between(1, shards.setup.shards - 1)) % shards.setup.shards
}

function moveSlot(scene: Scene, isAmbushed: boolean): Done {
  const { shards, dice, journal } = scene
  const list = dice.pick(scene.lists)
  const source = shards.owner(list)
  const target = source && shards.leaderOf(otherShard(scene, shards.shardOf(source)))
  if (source === undefined || target === undefined) return null
  journal.moves++
  shards.command([
    source,
    `CLUSTER MIGRATESLOTS SLOTSRANGE ${slotOf(list)} ${slotOf(list)} NODE ${idOf(target)}`,
  ])
  if (isAmbushed) ambush(scene, [source, target])
  return `${list} from ${source.host} to ${target.host}`
}

export const SHARD_FAULTS = {
  ...CLUSTER_FAULTS,
  'struck leader': scene => strike(scene, aLeader(scene)),
  election(scene) {
    const leader = aLeader(scene)
    STRIKES[scene.dice.pick(['kill', 'takeover'] as const)](scene, leader)
    ambush(scene, own(scene, leader))
    return `against ${leader.host}`
  },
  /** Only while the rest of its shard is whole. */
  'empty disk'(scene) {
    const { shards, dice, ms } = scene
    const server = dice.chance(0.5) ? aLeader(scene) : dice.pick(shards.servers)
    const isWhole = own(scene, server).every(each => each.isReady && statusOf(each).isIntact)
    if (!isWhole) return null
    const keepsNodes = dice.chance(0.5)
    shards.empty(server, keepsNodes)
    if (!keepsNodes) scene.operator.blank.add(server.disk)
    shards.bootIn(server, ms)
    return server.host
  },
  migration: scene => moveSlot(scene, false),
  'struck migration': scene => moveSlot(scene, true),
  'moved keys'(scene) {
    const { shards, keyList, operator, journal, dice } = scene
    const source = shards.owner(keyList)
    const target = source && shards.leaderOf(otherShard(scene, shards.shardOf(source)))
    if (source === undefined || target === undefined || operator.isBusy) return null
    if (shards.servers.some(server => openSlotsAt(server).length > 0)) return null
    journal.moves++
    operator.moveKeys(slotOf(keyList), source, target, dice.pick([5, 20, 500]))
    ambush(scene, [source, target])
    return `${keyList} from ${source.host}`
  },
} satisfies Record<string, (scene: Scene) => Done>

export type ShardFaultKind = keyof typeof SHARD_FAULTS
