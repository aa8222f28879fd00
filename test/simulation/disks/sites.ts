/* An appliance and a shard, as a trial sees them. */
import type { Task } from '../../../server/scheduler/task.ts'
import { illness } from '../checkers/health.ts'
import { PORT } from '../cluster/shards.ts'
import type { QuorumShards } from '../cluster-quorum/quorum-shards.ts'
import { elementsOf } from '../quorum/list-client.ts'
import type { Appliance } from '../scenarios/appliance.ts'
import { Caller } from '../world/caller.ts'
import type { Life } from '../world/life.ts'
import type { Machine } from '../world/machine.ts'
import { SENTINEL_PORT, type SentinelMachine } from '../world/sentinel-machine.ts'
import type { World } from '../world/world.ts'

export interface Site {
  readonly world: World
  /** A primary and its replicas, and a key that they serve. */
  readonly group: readonly Machine[]
  readonly key: string
  /** All that have a disk. */
  readonly servers: readonly Machine[]
  readonly sentinels: readonly SentinelMachine[]
  /** Where a client goes after that error, or '' for a closed connection. */
  find(life: Life, error: string): Task<string | undefined>
  illness(): string | null
  step(): void
}

const STEP_MS = 25
const SENTINEL_TIMEOUT_MS = 500

export function sentinelSite(appliance: Appliance, step = () => appliance.world.run(STEP_MS)): Site {
  const { sentinels, servers, world } = appliance
  return {
    world,
    group: servers,
    key: 'trial',
    servers,
    sentinels,
    *find(life) {
      const caller = new Caller(world.network, life, world.random.pick(sentinels).host, SENTINEL_PORT)
      const [reply = ''] = yield* caller.ask(['SENTINEL GET-MASTER-ADDR-BY-NAME m'], SENTINEL_TIMEOUT_MS)
      caller.close()
      return elementsOf(reply)[0]
    },
    illness: () => illness(appliance),
    step,
  }
}

/** The shard that has the slot of `tag`. */
export function shardSite(shards: QuorumShards, tag: string): Site {
  const { servers, world } = shards
  return {
    world,
    group: shards.nodesOf(shards.shardOf(shards.owner(tag)!)),
    key: `{${tag}}trial`,
    servers,
    sentinels: [],
    *find(_, error) {
      return (servers.find(({ host }) => error.endsWith(` ${host}:${PORT}`)) ?? world.random.pick(servers))
        .host
    },
    illness: () => shards.illness(),
    step: () => world.run(STEP_MS),
  }
}
