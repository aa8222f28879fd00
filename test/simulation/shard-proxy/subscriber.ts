/*
 * A subscriber before shards. Like that of the mode `proxy`, it must stay open and get each message once. Only
 * one thing excuses a close: the slot of its shard channel has moved.
 */
import type { Excuse } from '../checkers/excuses.ts'
import { clusterOf, type Shards, slotOf } from '../cluster/shards.ts'
import type { Complaint } from '../proxy/application.ts'
import { type Manner, Subscriber } from '../proxy/subscriber.ts'
import type { World } from '../world/world.ts'
import { HOME } from './start.ts'

export interface Habits {
  /** Those of the slots that move. */
  readonly tags: readonly string[]
  /** Whether scripts and transactions may publish at another shard than that of slot 0. */
  readonly crosses: boolean
  /** Whether some may subscribe at all shards, which a new shard would end. */
  readonly hasMirrors: boolean
  readonly moves: Moves
}

/** When the slots of some hash tags were last seen to move. */
export class Moves {
  private readonly seen = new Map<string, { owners: string; at: number }>()
  private readonly shards: Shards
  private readonly tags: readonly string[]

  constructor(shards: Shards, tags: readonly string[]) {
    this.shards = shards
    this.tags = tags
  }

  /** After each step. A move lasts until all nodes name the same shard. */
  look(): void {
    const { servers, world } = this.shards
    const nodes = servers.filter(({ isReady }) => isReady).map(clusterOf)
    for (const tag of this.tags) {
      const ids = new Set(nodes.flatMap(({ topology }) => topology.owner(slotOf(tag))?.shardId ?? []))
      const owners = [...ids].join()
      const last = this.seen.getOrInsert(`{${tag}}`, { owners, at: -1 })
      if (ids.size > 1 || (ids.size > 0 && owners !== last.owners))
        Object.assign(last, { owners, at: world.time.now })
    }
  }

  hasMoved(channelTag: string, since: number): boolean {
    this.look()
    return (this.seen.get(channelTag)?.at ?? -1) >= since
  }
}

export class RoutedSubscriber extends Subscriber {
  private readonly habits: Habits
  private readonly channelTag: string
  private readonly createdAt: number

  constructor(
    world: World,
    proxies: string[],
    name: string,
    complain: (it: Complaint) => void,
    habits: Habits,
  ) {
    const manner = mannerOf(world, habits)
    super(world, proxies, name, complain, manner)
    this.habits = habits
    this.channelTag = manner.channelTag
    this.createdAt = world.time.now
  }

  get excuse(): Excuse | false {
    return this.habits.moves.hasMoved(this.channelTag, this.createdAt) && 'moved channel'
  }
}

function mannerOf({ random }: World, { crosses, hasMirrors, tags }: Habits): Manner {
  const [home, other] = [`{${HOME}}`, `{${random.pick(tags)}}`]
  const idlePattern = hasMirrors && random.chance(0.5) ? '__key*' : undefined
  const atHome = {
    channelTag: home,
    keyTag: home,
    channels: ['a', 'ab', 's', 't', 'other'],
    isOrdered: true,
    idlePattern,
  }
  if (crosses && random.chance(0.5)) return { ...atHome, keyTag: other, isOrdered: false }
  return random.chance(0.6) ? atHome : { ...atHome, channelTag: other, channels: ['s'] }
}

export function subscriberWith(habits: Habits): typeof Subscriber {
  return class extends RoutedSubscriber {
    constructor(world: World, proxies: string[], name: string, complain: (it: Complaint) => void) {
      super(world, proxies, name, complain, habits)
    }
  }
}
